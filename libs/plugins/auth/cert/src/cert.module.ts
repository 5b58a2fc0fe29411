import { Module } from '@nestjs/common';
import { CertMethod } from './cert.engine.ts';

@Module({ providers: [CertMethod] })
export class CertAuthModule {}
