import { Module } from '@nestjs/common';
import { SpiffeMethod } from './spiffe.engine.ts';

@Module({ providers: [SpiffeMethod] })
export class SpiffeAuthModule {}
