import type { MemberKind } from '../server-config/known-members.ts';

/** A setting of the server's configuration. The help is Markdown; the default is written as in a file. */
export type Setting = readonly [
  type: 'string' | 'bool' | 'int' | 'duration' | 'list' | 'block',
  help: string,
  defaultValue?: string,
];

/** Settings by name. */
export type Settings = Readonly<Record<string, Setting>>;

/** A section of docs/reference/settings.md. `stanzas.spec.ts` fails where it differs from what the parser reads. */
export interface Stanza {
  readonly name: string;
  readonly help?: string;
  readonly settings: Settings;
  /** Vault's settings that are accepted with a warning. */
  readonly notInEffect?: Readonly<Record<string, MemberKind>>;
}
