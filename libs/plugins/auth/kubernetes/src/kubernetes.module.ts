import { Module } from '@nestjs/common';
import { KubernetesMethod } from './kubernetes.engine.ts';

@Module({ providers: [KubernetesMethod] })
export class KubernetesAuthModule {}
