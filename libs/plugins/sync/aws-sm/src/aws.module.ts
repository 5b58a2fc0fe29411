import { Module } from '@nestjs/common';
import { AwsSync } from './aws.destination.ts';

@Module({ providers: [AwsSync] })
export class AwsSyncModule {}
