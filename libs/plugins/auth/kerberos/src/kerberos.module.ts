import { Module } from '@nestjs/common';
import { KerberosMethod } from './kerberos.engine.ts';

@Module({ providers: [KerberosMethod] })
export class KerberosAuthModule {}
