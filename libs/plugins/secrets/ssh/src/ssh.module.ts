import { Module } from '@nestjs/common';
import { SshEngine } from './ssh.engine.ts';

@Module({ providers: [SshEngine] })
export class SshModule {}
