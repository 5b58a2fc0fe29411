import { SerialQueue } from '@coffer/kernel';
import type { KeyService, OpenKeyService, SealOptions, SealType } from '@coffer/sdk';
import { contentsOf } from './indirect-text.ts';

/** A seal's configuration, as read at one time. */
interface Loaded {
  readonly open: OpenKeyService;
  /** Whether a `file://` option has new contents. A missing or empty file has none. */
  readonly isOutdated: () => boolean;
}

function load(type: SealType, options: SealOptions): Loaded {
  const checks: (() => boolean)[] = [];
  const text = (name: string): string | undefined => {
    const value = options.text(name);
    if (value?.startsWith('file://')) {
      const read = (): string | undefined => contentsOf(options, name, value.slice('file://'.length));
      const before = read();
      checks.push(() => (read() || before) !== before);
    }
    return value;
  };
  return { open: type.read({ ...options, text }), isOutdated: () => checks.some((hasChanged) => hasChanged()) };
}

async function openReloading(first: Loaded, reload: () => Loaded): Promise<KeyService> {
  const reloads = new SerialQueue();
  let loaded = first;
  let current = await first.open();
  let isClosed = false;

  async function reloadIfOutdated(): Promise<void> {
    if (!loaded.isOutdated()) return;
    const next = reload();
    const service = await next.open();
    (isClosed ? service : current).close();
    if (!isClosed) [loaded, current] = [next, service];
  }

  async function call<T>(operation: (service: KeyService) => Promise<T>): Promise<T> {
    const used = current;
    try {
      return await operation(used);
    } catch (error) {
      await reloads.take(reloadIfOutdated);
      if (current === used) throw error;
      return operation(current);
    }
  }

  const random: KeyService['random'] = (count, signal) =>
    call((service) => (service as Required<KeyService>).random(count, signal));
  return {
    encrypt: (plaintext, signal) => call((service) => service.encrypt(plaintext, signal)),
    decrypt: (ciphertext, signal) => call((service) => service.decrypt(ciphertext, signal)),
    ...(current.random && { random }),
    close() {
      isClosed = true;
      current.close();
    },
  };
}

/**
 * After a failed call, the seal reads its `file://` credentials again, and retries once if they changed. Any failure
 * counts, because providers report expired credentials as 400, 401 or 403.
 */
export const reloadingCredentials = (type: SealType): SealType => ({
  ...type,
  read(options) {
    const first = load(type, options);
    // The warnings were logged the first time.
    return () => openReloading(first, () => load(type, { ...options, caution: () => undefined }));
  },
});
