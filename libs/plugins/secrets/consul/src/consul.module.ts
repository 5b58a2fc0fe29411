import { Module } from '@nestjs/common';
import { ConsulEngine } from './consul.engine.ts';

@Module({ providers: [ConsulEngine] })
export class ConsulModule {}
