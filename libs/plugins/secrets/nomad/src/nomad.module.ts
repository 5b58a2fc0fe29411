import { Module } from '@nestjs/common';
import { NomadEngine } from './nomad.engine.ts';

@Module({ providers: [NomadEngine] })
export class NomadModule {}
