import { constants } from 'node:fs';
import { createRequire } from 'node:module';
import { getSystemErrorName } from 'node:util';
import type Koffi from 'koffi';
import type { KoffiFunc } from 'koffi';

// Node has no datagram sockets in the file system. These are the values of `socket(2)` and `unix(7)` on Linux.
const AF_UNIX = 1;
const SOCK_DGRAM = 2;
const SOCK_CLOEXEC = 0o2000000;
/** `sockaddr_un`: the family, and a path that ends with a zero byte. */
const FAMILY_BYTES = 2;
const PATH_BYTES_MAX = 107;

type Call = (socket: number, address: Buffer, length: number) => number;

/** `pollfd`: a descriptor, the events asked for, and those that came. */
const POLLFD_BYTES = 8;
const POLLOUT = 4;

interface Libc {
  readonly errno: () => number;
  readonly socket: (domain: number, type: number, protocol: number) => number;
  readonly close: (socket: number) => number;
  readonly bind: Call;
  readonly connect: Call;
  readonly poll: KoffiFunc<(asked: Buffer, count: number, timeoutMs: number) => number>;
}

function loadLibc(): Libc {
  const koffi = createRequire(import.meta.url)('koffi') as typeof Koffi;
  const library = koffi.load(null);
  return {
    errno: () => koffi.errno(),
    socket: library.func('int socket(int, int, int)'),
    close: library.func('int close(int)'),
    bind: library.func('int bind(int, const uint8_t *, uint32_t)'),
    connect: library.func('int connect(int, const uint8_t *, uint32_t)'),
    poll: library.func('int poll(const uint8_t *, unsigned long, int)'),
  };
}

let loaded: Libc | undefined;
/** Loaded at the first use, which only Linux gets to. */
const libc = (): Libc => (loaded ??= loadLibc());

function addressOf(path: string): Buffer {
  // `@name` is not in the file system: the kernel keeps such names, which begin with a zero byte (unix(7)).
  const isAbstract = path.startsWith('@');
  const bytes = Buffer.from(isAbstract ? `\0${path.slice(1)}` : path);
  if (bytes.length > PATH_BYTES_MAX) throw new RangeError(`${path}: longer than ${String(PATH_BYTES_MAX)} bytes`);
  // The length counts in a name that the kernel keeps.
  const address = Buffer.alloc(isAbstract ? FAMILY_BYTES + bytes.length : FAMILY_BYTES + PATH_BYTES_MAX + 1);
  new Uint16Array(address.buffer, address.byteOffset, 1)[0] = AF_UNIX;
  address.set(bytes, FAMILY_BYTES);
  return address;
}

function systemError(syscall: string, path: string): Error {
  const code = getSystemErrorName(-libc().errno());
  return Object.assign(new Error(`${code}: ${syscall} ${path}`), { code, syscall, path });
}

/**
 * Opens a datagram socket in the file system, for `node:fs`. `connect`: each write is one datagram for the receiver at
 * the path. `bind`: this is the receiver, and each read is one datagram. Neither blocks: they fail with `EAGAIN` while
 * the receiver's queue is full, or empty.
 *
 * @returns a file descriptor
 * @throws Error with the `code` of the system, such as `ENOENT`; `ENOTSUP` on another system than Linux
 */
export function openDatagram(path: string, call: 'bind' | 'connect'): number {
  if (process.platform !== 'linux') {
    const message = `Unix datagram sockets are supported on Linux only, not on ${process.platform}`;
    throw Object.assign(new Error(message), { code: 'ENOTSUP' });
  }
  const address = addressOf(path);
  const opened = libc().socket(AF_UNIX, SOCK_DGRAM | SOCK_CLOEXEC | constants.O_NONBLOCK, 0);
  if (opened < 0) throw systemError('socket', path);
  if (libc()[call](opened, address, address.length) === 0) return opened;
  const error = systemError(call, path);
  libc().close(opened);
  throw error;
}

/** Waits in a thread, for `timeoutMs` at most, until the receiver of a connected socket has room or is gone. */
export function untilWritable(opened: number, timeoutMs: number): Promise<void> {
  const asked = Buffer.alloc(POLLFD_BYTES);
  const { buffer, byteOffset } = asked;
  new Int32Array(buffer, byteOffset, 1)[0] = opened;
  new Int16Array(buffer, byteOffset + 4, 1)[0] = POLLOUT;
  return new Promise((resolve, reject) => {
    libc().poll.async(asked, 1, timeoutMs, (error: Error | null) => (error ? reject(error) : resolve()));
  });
}
