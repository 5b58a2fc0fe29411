import { AsyncLocalStorage } from 'node:async_hooks';
import type { MountContext } from './engine.ts';

/** The mount whose code set off what runs now; undefined for the core's own. The core enters it, and nobody else. */
export const mountScope = new AsyncLocalStorage<MountContext | undefined>();
