import { Module } from '@nestjs/common';
import { AcmeEngine } from './acme.engine.ts';

@Module({ providers: [AcmeEngine] })
export class AcmeModule {}
