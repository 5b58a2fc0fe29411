import { Secret } from '@coffer/kernel';
import { BarrierError } from './barrier.ts';
import type { KeyGuard } from './key-guard.ts';
import type { SealConfig, WrappedKey } from './seal-config.ts';

/** One key service: what it encrypts is only a number to others. */
export class FakeGuard implements KeyGuard {
  type: string | undefined = 'safe';
  away = false;
  opened = 0;
  readonly #kept: Uint8Array[] = [];

  isLeft({ wrapped }: SealConfig): boolean {
    return (wrapped !== undefined) !== (this.type !== undefined);
  }

  wrap(key: Secret<Uint8Array>): Promise<readonly WrappedKey[]> {
    if (this.away) return Promise.reject(new BarrierError('guard-away', 'away'));
    this.#kept.push(new Uint8Array(key.reveal()));
    return Promise.resolve([{ name: 'safe', type: 'safe', keyId: '1', ciphertext: Buffer.of(this.#kept.length - 1) }]);
  }

  unwrap([wrapped]: readonly WrappedKey[]): Promise<Secret<Uint8Array>> {
    this.opened++;
    const kept = this.#kept[wrapped?.ciphertext[0] ?? -1];
    if (this.away || !kept) return Promise.reject(new BarrierError('guard-away', 'away'));
    return Promise.resolve(new Secret(new Uint8Array(kept)));
  }
}
