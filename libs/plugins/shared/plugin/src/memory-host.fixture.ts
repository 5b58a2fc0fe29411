import { EVENTS, STORAGE, SYSTEM_VIEW } from '@coffer/plugin-protocol';
import type { Handlers, Method } from '@coffer/plugin-protocol';
import type { Host } from './plugin.ts';

type Handler = (...request: never[]) => unknown;

/** What a server offers to a mount, in memory. Each call goes through the wire format. */
export class MemoryHost {
  readonly stored = new Map<string, Uint8Array>();
  readonly events: string[] = [];
  /** The number of writes that still succeed. All later ones fail. */
  writesLeft = Number.POSITIVE_INFINITY;

  readonly #storage: Pick<Handlers<typeof STORAGE>, 'Get' | 'Put' | 'Delete' | 'List'> = {
    Get: ({ key }) => (this.stored.has(key) ? { entry: { key, value: this.stored.get(key) } } : {}),
    Put: ({ entry }) => this.#write(() => entry && this.stored.set(entry.key, entry.value)),
    Delete: ({ key }) => this.#write(() => this.stored.delete(key)),
    List: ({ prefix }) => {
      const below = [...this.stored.keys()].filter((key) => key.startsWith(prefix));
      return { keys: [...new Set(below.map((key) => key.slice(prefix.length).replace(/\/.*/, '/')))] };
    },
  };

  readonly #handlers = new Map<Method, Handler>([
    ...Object.entries(this.#storage).map(([name, handler]) => [STORAGE[name as 'Get'], handler] as [Method, Handler]),
    [SYSTEM_VIEW.DefaultLeaseTTL, () => ({ ttlSeconds: 3600 })],
    [SYSTEM_VIEW.MaxLeaseTTL, () => ({ ttlSeconds: 86_400 })],
    [SYSTEM_VIEW.ClusterInfo, () => ({ id: 'cluster' })],
    [EVENTS.SendEvent, ({ type }: { type: string }) => (this.events.push(type), {})],
  ]);

  #write(change: () => unknown): { readonly error?: string } {
    if (this.writesLeft-- <= 0) return { error: 'the disk is full' };
    change();
    return {};
  }

  readonly call = (async (method: Method, value: never) => {
    const handler = this.#handlers.get(method);
    if (!handler) throw new Error(`${method.path} is not served`);
    const reply = await handler(method.request.decode(method.request.encode(value)) as never);
    return method.response.decode(method.response.encode(reply as never));
  }) as Host;
}
