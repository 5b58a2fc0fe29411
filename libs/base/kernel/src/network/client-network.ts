const MAPPED_IPV4 = '::ffff:';
const GROUPS = 8;
/** A client is given no less than a /64, and may use any address in it. */
const OWN_GROUPS = 4;

/**
 * What counts as one client where each address gets a share: the address itself for IPv4, the /64 for IPv6.
 *
 * @param address as a socket tells it
 */
export function clientNetwork(address: string): string {
  const plain = address.startsWith(MAPPED_IPV4) ? address.slice(MAPPED_IPV4.length) : address;
  if (!plain.includes(':')) return plain;
  const [head = '', tail] = plain.toLowerCase().split('::', 2);
  const before = head === '' ? [] : head.split(':');
  const after = tail === undefined || tail === '' ? [] : tail.split(':');
  const zeros = Array.from({ length: Math.max(0, GROUPS - before.length - after.length) }, () => '0');
  return [...before, ...zeros, ...after]
    .slice(0, OWN_GROUPS)
    .map((group) => group.replace(/^0+(?=.)/, ''))
    .join(':');
}
