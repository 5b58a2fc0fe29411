import { Module } from '@nestjs/common';
import { GoogleSync } from './google.destination.ts';

@Module({ providers: [GoogleSync] })
export class GoogleSyncModule {}
