import { Module } from '@nestjs/common';
import { AwsEngine } from './aws.engine.ts';

@Module({ providers: [AwsEngine] })
export class AwsModule {}
