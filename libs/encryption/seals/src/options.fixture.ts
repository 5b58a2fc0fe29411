import { parseTruth } from '@coffer/kernel';
import type { KeyService, SealType } from '@coffer/sdk';

/** Reads a stanza as the server does, without places. */
export function openSeal(
  type: SealType,
  options: Readonly<Record<string, string>>,
  env: Readonly<Record<string, string>> = {},
  cautions: string[] = [],
): Promise<KeyService> {
  const text = (name: string): string | undefined => options[name] || undefined;
  const environment = (...names: readonly string[]): string | undefined =>
    names.map((name) => env[name]).find((value) => value);
  return type.read({
    text,
    environment,
    overridable: (name, ...names) => environment(...names) ?? text(name),
    bool: (name, ...names) => parseTruth(text(name) ?? environment(...names) ?? 'false') ?? false,
    caution: (told) => void cautions.push(told),
    refuse: (name, reason) => new Error(`${name} | ${reason}`),
  })();
}
