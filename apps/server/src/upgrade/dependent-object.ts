import type { CompatibilityRule } from '@coffer/sdk';

/** A stored object whose meaning depends on the `compatibility` setting. */
export interface DependentObject {
  readonly type: 'policy' | 'policy pair' | 'ssh role' | 'pki role' | 'pki issuer';
  /** A policy's name, or a role's path within its namespace. */
  readonly name: string;
  readonly rule: CompatibilityRule;
  /** What differs without the setting. */
  readonly change: string;
  readonly remedy: string;
}
