import { Module } from '@nestjs/common';
import { LdapEngine } from './ldap.engine.ts';

@Module({ providers: [LdapEngine] })
export class LdapModule {}
