import { Module } from '@nestjs/common';
import { OktaMethod } from './okta.engine.ts';

@Module({ providers: [OktaMethod] })
export class OktaAuthModule {}
