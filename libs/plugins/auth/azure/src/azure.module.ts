import { Module } from '@nestjs/common';
import { AzureMethod } from './azure.engine.ts';

@Module({ providers: [AzureMethod] })
export class AzureAuthModule {}
