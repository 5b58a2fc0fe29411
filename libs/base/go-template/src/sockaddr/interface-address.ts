import { existsSync, readFileSync } from 'node:fs';
import { networkInterfaces } from 'node:os';
import { parseNetwork } from './ip-network.ts';
import type { IpNetwork } from './ip-network.ts';

/** An address of a network interface that is up. */
export interface InterfaceAddress extends IpNetwork {
  readonly name: string;
  /** Of the interface: `up`, `broadcast`, `loopback`, `point-to-point`, `multicast`. */
  readonly flags: readonly string[];
  /** Its interface has the default route. */
  readonly isDefault: boolean;
}

/** `IFF_…` of netdevice(7). */
const FLAG_BITS = { up: 0x1, broadcast: 0x2, loopback: 0x8, 'point-to-point': 0x10, multicast: 0x1000 };

const linuxFile = (path: string): string | undefined => (existsSync(path) ? readFileSync(path, 'utf8') : undefined);

/** The addresses that the machine has now. Only Linux tells its default route and the flags of its interfaces. */
export function machineAddresses(): readonly InterfaceAddress[] {
  const defaultName = /^(\S+)\t0{8}\t/m.exec(linuxFile('/proc/net/route') ?? '')?.[1];
  return Object.entries(networkInterfaces()).flatMap(([name, addresses = []]) =>
    addresses.map(({ address, cidr, internal }) => ({
      ...parseNetwork(cidr ?? address),
      name,
      flags: internal ? ['up', 'loopback'] : flagsOf(name),
      isDefault: name === defaultName,
    })),
  );
}

function flagsOf(name: string): readonly string[] {
  const bits = Number(linuxFile(`/sys/class/net/${name}/flags`) ?? FLAG_BITS.broadcast | FLAG_BITS.multicast);
  return Object.entries(FLAG_BITS).flatMap(([flag, bit]) => ((bits | FLAG_BITS.up) & bit ? [flag] : []));
}
