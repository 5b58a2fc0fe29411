import { Module } from '@nestjs/common';
import { PasskeyMethod } from './passkey.engine.ts';

@Module({ providers: [PasskeyMethod] })
export class PasskeyAuthModule {}
