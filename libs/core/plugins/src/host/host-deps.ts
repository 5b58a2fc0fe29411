import type { Identity, Mounts, PartContext, PluginSettings, Router, TenantQuotas, Wrapping } from '@coffer/core-api';
import type { Catalog } from '../catalog.ts';

/** What starting a process needs. */
export interface ProcessDeps extends Pick<PartContext, 'clock' | 'random' | 'log'> {
  readonly settings: PluginSettings;
}

export interface HostDeps
  extends ProcessDeps, Pick<PartContext, 'isActive' | 'effects' | 'ownClusterId' | 'otherNodes'> {
  readonly catalog: Catalog;
  readonly router: Router;
  readonly identity: () => Identity;
  readonly mounts: () => Mounts;
  readonly tenantQuotas: () => TenantQuotas;
  readonly wrapping: () => Wrapping;
}
