import { Module } from '@nestjs/common';
import { ScepMethod } from './scep.engine.ts';

@Module({ providers: [ScepMethod] })
export class ScepAuthModule {}
