import { Module } from '@nestjs/common';
import { RabbitmqEngine } from './rabbitmq.engine.ts';

@Module({ providers: [RabbitmqEngine] })
export class RabbitmqModule {}
