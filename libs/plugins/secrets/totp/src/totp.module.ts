import { Module } from '@nestjs/common';
import { TotpEngine } from './totp.engine.ts';

@Module({ providers: [TotpEngine] })
export class TotpModule {}
