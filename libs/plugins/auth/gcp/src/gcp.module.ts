import { Module } from '@nestjs/common';
import { GcpMethod } from './gcp.engine.ts';

@Module({ providers: [GcpMethod] })
export class GcpAuthModule {}
