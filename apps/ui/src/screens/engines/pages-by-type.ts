import { lazy } from 'react';
import type { ComponentType, LazyExoticComponent } from 'react';
import type { OwnPageProps } from './own-pages.ts';

type OwnPage = LazyExoticComponent<ComponentType<OwnPageProps>>;

/** Engines with a page of their own, by type. Each is a folder here. */
export const OWN_PAGES: Readonly<Partial<Record<string, OwnPage>>> = {
  database: lazy(async () => ({ default: (await import('./database/database.tsx')).Database })),
  pki: lazy(async () => ({ default: (await import('./pki/pki.tsx')).Pki })),
  ssh: lazy(async () => ({ default: (await import('./ssh/ssh.tsx')).Ssh })),
  totp: lazy(async () => ({ default: (await import('./totp/totp.tsx')).Totp })),
  transit: lazy(async () => ({ default: (await import('./transit/transit.tsx')).Transit })),
};
