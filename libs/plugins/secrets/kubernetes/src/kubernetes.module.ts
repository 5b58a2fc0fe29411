import { Module } from '@nestjs/common';
import { KubernetesEngine } from './kubernetes.engine.ts';

@Module({ providers: [KubernetesEngine] })
export class KubernetesModule {}
