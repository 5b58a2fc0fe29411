import { Module } from '@nestjs/common';
import { LdapMethod } from './ldap.engine.ts';

@Module({ providers: [LdapMethod] })
export class LdapAuthModule {}
