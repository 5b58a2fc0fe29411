import { ConfigError, remedyForUnknown } from '@coffer/config';
import type { ConfigNote, EntropyStanza, SealStanza } from '@coffer/config';
import { MixedRandom, parseTruth } from '@coffer/kernel';
import type { ConfiguredSeal, SealEntropy } from '@coffer/node';
import type { SealOptions } from '@coffer/sdk';
import { SEAL_TYPES, readPkcs11Seal, seedOpenSsl } from '@coffer/seals';
import type { Pkcs11Seal } from '@coffer/seals';

type Environment = Readonly<Record<string, string | undefined>>;

const TYPE_VARIABLES = ['COFFER_SEAL_TYPE', 'VAULT_SEAL_TYPE', 'BAO_SEAL_TYPE'];

/**
 * The seals of a configuration, or the one of `VAULT_SEAL_TYPE`; nobody is asked yet.
 *
 * @param caution is told what an operator should know
 * @throws ConfigError for a seal that is not there, and for a stanza that it cannot be used with
 */
export function sealSettings(
  stanzas: readonly SealStanza[],
  env: Environment,
  caution: Caution,
): readonly ConfiguredSeal[] {
  return withSealOfEnvironment(stanzas, env).map((stanza) => sealOf(stanza, env, caution));
}

/** The settings of the PKCS#11 seals among `sealSettings`, which reports their warnings. @throws ConfigError */
export const pkcs11Seals = (
  stanzas: readonly SealStanza[],
  env: Environment,
): readonly (Stanza & { readonly seal: Pkcs11Seal })[] =>
  withSealOfEnvironment(stanzas, env)
    .filter(({ type }) => type === 'pkcs11')
    .map((stanza) => ({ ...stanza, seal: readStanza({ read: readPkcs11Seal }, stanza, env, () => undefined) }));

function withSealOfEnvironment(stanzas: readonly SealStanza[], env: Environment): readonly Stanza[] {
  const variable = TYPE_VARIABLES.find((name) => env[name]) ?? '';
  const named = env[variable];
  const enabled = stanzas.filter(({ disabled }) => !disabled);
  if (named === undefined || enabled.some(({ type }) => type === named)) return stanzas;
  const at = { file: `environment variable ${variable}`, position: undefined };
  if (enabled.length > 0)
    throw new ConfigError(at.file, undefined, `expected "${enabled[0]?.type ?? ''}", the seal of the configuration`);
  if (named === 'shamir') return stanzas;
  const fromEnvironment = { type: named, name: named, priority: 1, disabled: false, options: new Map(), at };
  return [...stanzas, fromEnvironment];
}

/** @throws ConfigError where no seal of the configuration can give random bytes */
export function sealEntropy(
  { sealName, at }: EntropyStanza,
  seals: readonly Omit<ConfiguredSeal, 'open'>[],
): SealEntropy {
  const givers = SEAL_TYPES.filter(({ givesRandom }) => givesRandom).map(({ type }) => type);
  const gives = seals.some(
    ({ name, type, disabled }) => !disabled && givers.includes(type) && (sealName ?? name) === name,
  );
  if (gives) return { random: new MixedRandom(), seedLibrary: seedOpenSsl, sealName };
  const wanted = sealName === undefined ? 'a seal' : `a seal with the name "${sealName}"`;
  const types = givers.map((type) => `"${type}"`).join(', ');
  throw new ConfigError(at.file, at.position, `entropy "seal": expected ${wanted} that provides entropy: ${types}`);
}

/** Is told what an operator should know. @param protection if the text is about one that takes no effect */
type Caution = (text: string, protection?: ConfigNote) => void;

/** A stanza, or what stands for one. */
type Stanza = Omit<SealStanza, 'at'> & {
  readonly at: { readonly file: string; readonly position: SealStanza['at']['position'] | undefined };
};

function sealOf(stanza: Stanza, env: Environment, caution: Caution): ConfiguredSeal {
  const { type, name, priority, disabled, at } = stanza;
  const sealType = SEAL_TYPES.find((one) => one.type === type);
  if (!sealType) {
    const known = SEAL_TYPES.map((one) => `"${one.type}"`).join(', ');
    throw new ConfigError(at.file, at.position, `seal "${type}" is not available: expected one of ${known}`);
  }
  return { type, name, priority, disabled, open: readStanza(sealType, stanza, env, caution) };
}

/** @throws ConfigError that says where the mistake is */
function readStanza<T>(
  sealType: { read(options: SealOptions): T },
  stanza: Stanza,
  env: Environment,
  caution: Caution,
): T {
  const { type, options, at } = stanza;
  const asked = new Set<string>();
  const refuse = (name: string, text: string): ConfigError =>
    new ConfigError(at.file, options.get(name)?.at ?? at.position, `seal "${type}": ${text}`);
  const text = (name: string): string | undefined => {
    asked.add(name);
    return options.get(name)?.text || undefined;
  };
  const environment: SealOptions['environment'] = (...names) => {
    const own = stanza.name === type ? [] : names.map((name) => `${name}_${stanza.name}`);
    return [...own, ...names].map((name) => env[name]).find((value) => value !== undefined && value !== '');
  };
  const open = sealType.read({
    text,
    environment,
    overridable: (name, ...variables) => {
      // Asked for in any case: it is known, whatever the environment has.
      const configured = text(name);
      return environment(...variables) ?? configured;
    },
    refuse,
    caution: (told) => caution(`seal "${type}": ${told}`),
    bool(name, ...variables) {
      const value = text(name) ?? environment(...variables) ?? 'false';
      const truth = parseTruth(value);
      if (truth === undefined) throw refuse(name, `${name}: expected true or false`);
      return truth;
    },
  });
  const known = [...asked].toSorted().join(', ');
  for (const [key, option] of options) {
    if (asked.has(key)) continue;
    const reason = remedyForUnknown(key, option.text, asked);
    const note = { key, file: at.file, position: option.at, kind: 'unknown' } as const;
    caution(
      refuse(key, `unknown option ${key} was ignored: expected ${known}`).message,
      reason === undefined ? undefined : { ...note, reason, isProtection: true },
    );
  }
  return open;
}
