import { ConfigError, filesOf, parseFile, parseServerConfig } from '@coffer/config';
import type { ServerConfig } from '@coffer/config';
import { SEAL_TYPES } from '@coffer/seals';
import { discoveryOf } from '../../settings/load-settings.ts';
import { sealEntropy, sealSettings } from '../../settings/seal-settings.ts';
import { separateFromVault } from './separate-from-vault.ts';
import { linesOf, membersOf, merged, nameOf, settingsOf } from './settings-tree.ts';
import type { Line, Setting } from './settings-tree.ts';

export { ConfigError } from '@coffer/config';

/** What became of a setting of Vault. */
export interface ConfigFinding {
  /** `unsupported`: Coffer does not start with it. `no-effect`: Coffer would ignore it. Both were removed. */
  readonly kind: 'unsupported' | 'no-effect' | 'changed' | 'review';
  /** `file:line` in Vault's configuration. */
  readonly at: string;
  readonly setting: string;
  readonly message: string;
}

export interface ConvertedConfig {
  readonly findings: readonly ConfigFinding[];
  /** HCL. */
  readonly text: string;
  /** The same with a comment in place of each secret. */
  readonly redactedText: string;
}

type Add = (kind: ConfigFinding['kind'], trail: readonly Setting[], message: string) => void;

const NAME = 'converted';
const textOf = (lines: readonly Line[]): string => lines.map(({ text }) => `${text}\n`).join('');
const reasonOf = (message: string): string => message.replace(/^converted(:\d+:\d+)?: /, '');

/** What a server checks without the files and the environment of its host. @throws ConfigError */
function check(text: string): ServerConfig {
  const config = parseServerConfig(text, NAME);
  const joins = config.storage.kind === 'raft' ? config.storage.retryJoin : [];
  for (const { autoJoin } of joins) if (autoJoin) discoveryOf(autoJoin);
  const unknown = config.seals.find(({ type }) => !SEAL_TYPES.some((known) => known.type === type));
  if (unknown)
    throw new ConfigError(NAME, unknown.at.position, 'Coffer has no such seal: configure another, or use unseal keys');
  if (config.entropy) sealEntropy(config.entropy, config.seals);
  return config;
}

function remove(settings: Setting[], trail: readonly Setting[]): void {
  const [setting, parent] = trail.toReversed();
  const siblings = parent ? membersOf(parent) : settings;
  if (setting && siblings.includes(setting)) siblings.splice(siblings.indexOf(setting), 1);
}

/** Removes settings until the server accepts the rest. @throws ConfigError if no storage or no listener is left */
function removeRejected(settings: Setting[], add: Add, file: string): ServerConfig {
  const reasons: string[] = [];
  for (;;) {
    const lines = linesOf(settings);
    try {
      return check(textOf(lines));
    } catch (error) {
      if (!(error instanceof ConfigError)) throw error;
      const trail = error.position && lines[error.position.line - 1]?.trail;
      reasons.push(`${trail?.at(-1)?.origin ?? file}: ${reasonOf(error.message)}`);
      if (!trail) throw new ConfigError(file, undefined, `cannot be converted:\n  ${reasons.join('\n  ')}`);
      add('unsupported', trail, `was removed: ${reasonOf(error.message)}`);
      remove(settings, trail);
    }
  }
}

/** A seal's options may also come from the environment of the server, so they are not removed. */
function reviewSeals({ seals }: ServerConfig, lines: readonly Line[], add: Add): void {
  for (const seal of seals) {
    const trail = lines[seal.at.position.line - 1]?.trail ?? [];
    try {
      sealSettings([seal], {}, (caution) => add('review', trail, reasonOf(caution)));
    } catch (error) {
      if (!(error instanceof ConfigError)) throw error;
      add('review', trail, `does not work without the server's environment or files: ${reasonOf(error.message)}`);
    }
  }
}

/**
 * Converts Vault's server configuration into one for Coffer, and checks it with the server's own parser.
 *
 * @param paths files or directories, in HCL or JSON
 * @throws ConfigError for a file that cannot be read or parsed, or that lacks a usable storage or listener
 */
export function convertConfig(paths: readonly string[]): ConvertedConfig {
  const findings: ConfigFinding[] = [];
  const add: Add = (kind, trail, message) =>
    findings.push({ kind, at: trail.at(-1)?.origin ?? '', setting: trail.map(nameOf).join(' > '), message });
  const files = paths.flatMap(filesOf).map(parseFile);
  const original = files.reduce<Setting[]>((all, { name, body }) => merged(all, settingsOf(name, body)), []);
  const settings = separateFromVault(original, add);
  const config = removeRejected(settings, add, paths.join(', '));
  const accepted = linesOf(settings);
  reviewSeals(config, accepted, add);
  for (const { kind, position, isProtection, reason = 'it has no effect in Coffer' } of config.notes) {
    const trail = accepted[position.line - 1]?.trail ?? [];
    if (isProtection) add('unsupported', trail, `was removed, so its protection is missing: ${reason}`);
    else add('no-effect', trail, `was removed: ${kind === 'unknown' ? 'Coffer does not know it' : reason}`);
    remove(settings, trail);
  }
  const lines = linesOf(settings);
  const redact = (line: Line): Line =>
    line.isSecret ? { ...line, text: line.text.replace(/^( *)(\S+) = .*/s, '$1# $2 = (redacted)') } : line;
  return { findings, text: textOf(lines), redactedText: textOf(lines.map(redact)) };
}
