import { Module } from '@nestjs/common';
import { GithubSync } from './github.destination.ts';

@Module({ providers: [GithubSync] })
export class GithubSyncModule {}
