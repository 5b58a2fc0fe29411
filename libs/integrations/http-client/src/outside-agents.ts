import type { Agent } from 'node:http';
import { OutsideSocket } from '@coffer/handshakes';
import { outboundAgent } from '@coffer/outbound';
import type { OutboundAgentOptions } from '@coffer/outbound';
import { connectOutside } from '@coffer/sdk';

/**
 * An `outboundAgent` for servers that clients may have named: its connections count against the mount's limit, and
 * the server's certificates are inspected before OpenSSL verifies them.
 */
export const outsideAgent = (protocol: 'http:' | 'https:', options: OutboundAgentOptions = {}): Agent =>
  outboundAgent(protocol, {
    ...options,
    connect: connectOutside,
    belowTls: (plain, secure) => new OutsideSocket(plain, secure),
  });
