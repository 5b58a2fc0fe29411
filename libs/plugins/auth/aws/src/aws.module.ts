import { Module } from '@nestjs/common';
import { AwsMethod } from './aws.engine.ts';

@Module({ providers: [AwsMethod] })
export class AwsAuthModule {}
