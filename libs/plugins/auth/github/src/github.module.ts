import { Module } from '@nestjs/common';
import { GithubMethod } from './github.engine.ts';

@Module({ providers: [GithubMethod] })
export class GithubAuthModule {}
