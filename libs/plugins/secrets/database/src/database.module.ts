import { Module } from '@nestjs/common';
import { DatabaseEngine } from './database.engine.ts';

@Module({ providers: [DatabaseEngine] })
export class DatabaseModule {}
