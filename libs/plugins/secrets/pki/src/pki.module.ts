import { Module } from '@nestjs/common';
import { PkiEngine } from './pki.engine.ts';

@Module({ providers: [PkiEngine] })
export class PkiModule {}
