import { ROOT_NAMESPACE } from '@coffer/sdk';
import type { MountEntry } from '@coffer/core-api';

/** Whether a mount is one of those that each namespace gets a copy of. */
export const isOfNamespace = ({ namespace }: MountEntry, isBuiltIn: boolean): boolean =>
  isBuiltIn && namespace.id !== ROOT_NAMESPACE.id;

/** What is always there has other types in namespaces than in the root, as clients know them. */
export const shownType = (entry: MountEntry, isBuiltIn: boolean): string =>
  isOfNamespace(entry, isBuiltIn) ? `ns_${entry.type}` : entry.type;

/** Whether a version is that of a built-in plugin, of any release of this server or of Vault. */
export const isBuiltInVersion = (version: string): boolean => /^v?\d[\w.+-]*[+.]builtin(?:\.[\w.-]+)?$/.test(version);

/** Of each built-in plugin. A semantic version has one `+`, so the server's own build metadata is left out. */
export const runningVersion = ({ version }: { readonly version: string }): string =>
  `v${version.replace(/\+.*/, '')}+builtin.coffer`;
