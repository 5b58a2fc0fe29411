import { Module } from '@nestjs/common';
import { AzureSync } from './azure.destination.ts';

@Module({ providers: [AzureSync] })
export class AzureSyncModule {}
