import { Module } from '@nestjs/common';
import { TransitEngine } from './transit.engine.ts';

@Module({ providers: [TransitEngine] })
export class TransitModule {}
