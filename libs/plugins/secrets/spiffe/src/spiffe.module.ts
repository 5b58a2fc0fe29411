import { Module } from '@nestjs/common';
import { SpiffeEngine } from './spiffe.engine.ts';

@Module({ providers: [SpiffeEngine] })
export class SpiffeModule {}
