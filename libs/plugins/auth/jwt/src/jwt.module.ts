import { Module } from '@nestjs/common';
import { JwtMethod } from './jwt.engine.ts';

@Module({ providers: [JwtMethod] })
export class JwtAuthModule {}
