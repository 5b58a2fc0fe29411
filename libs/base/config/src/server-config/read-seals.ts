import { ConfigError } from '@coffer/hcl';
import { BlockReader } from './reader.ts';
import type { EntropyStanza, SealStanza } from './server-config.ts';

/** More key services only make it likelier that one is away when keys change. */
const SEALS_MAX = 3;
const PRIORITY_MAX = 1000;

/** All `seal "…" { … }` of a file. @throws ConfigError */
export function readSeals(file: string, reader: BlockReader): readonly SealStanza[] {
  return reader.typedBlocks('seal').flatMap(({ type, body, at: position }): readonly SealStanza[] => {
    const block = new BlockReader(file, body);
    const name = block.text('name') || type;
    const disabled = block.bool('disabled') ?? false;
    const priority = block.int('priority', { min: 1, max: PRIORITY_MAX }) ?? 1;
    if (type === 'shamir') {
      if (disabled)
        throw new ConfigError(
          file,
          position,
          'seal "shamir" cannot be disabled: to migrate to auto-unseal, add the new seal block',
        );
      return [];
    }
    return [{ type, name, disabled, priority, options: block.others(), at: { file, position } }];
  });
}

/** `entropy "seal" { mode = "augmentation" }`. @throws ConfigError */
export function readEntropy(file: string, reader: BlockReader): EntropyStanza | undefined {
  const [first, second] = reader.typedBlocks('entropy');
  if (second) throw reader.error(second.at, 'expected one entropy block only');
  if (!first) return undefined;
  const { type, body, at: position } = first;
  if (type !== 'seal') throw reader.error(position, `entropy "${type}": expected entropy "seal"`);
  const block = new BlockReader(file, body);
  if (block.text('mode') !== 'augmentation')
    throw block.error(block.position('mode'), 'entropy "seal": mode: expected "augmentation"');
  const sealName = block.text('seal_name') || undefined;
  const [unknown] = block.rest();
  if (unknown)
    throw block.error(unknown.position, `entropy "seal": unknown setting ${unknown.key}: expected mode or seal_name`);
  return { sealName, at: { file, position } };
}

/**
 * @param takesSeveral `enable_multiseal`
 * @throws ConfigError for seals that cannot be told apart, or should not be several
 */
export function checkSeals(seals: readonly SealStanza[], takesSeveral: boolean): void {
  const refuse = ({ at, type }: SealStanza, text: string): ConfigError =>
    new ConfigError(at.file, at.position, `seal "${type}": ${text}`);
  for (const [index, seal] of seals.entries()) {
    if (seals.findIndex(({ name }) => name === seal.name) !== index)
      throw refuse(seal, `expected a unique name: another seal is also named "${seal.name}"`);
  }
  const [first, second, ...more] = seals.filter(({ disabled }) => !disabled);
  if (!first || !second) return;
  if (!takesSeveral)
    throw refuse(
      second,
      'expected one seal only. Set disabled = "true" on the old seal to migrate, or enable_multiseal = true',
    );
  if (more.length + 2 > SEALS_MAX) throw refuse(second, `expected ${String(SEALS_MAX)} seals at most`);
  if (first.priority === second.priority || more.some(({ priority }) => priority === first.priority))
    throw refuse(second, 'expected a unique priority: the seal with the lowest is tried first');
}
