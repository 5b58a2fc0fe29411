import { Module } from '@nestjs/common';
import { RadiusMethod } from './radius.engine.ts';

@Module({ providers: [RadiusMethod] })
export class RadiusAuthModule {}
