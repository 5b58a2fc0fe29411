import type { LookupFunction } from 'node:net';
import { isOpenAddress, lookupOutside } from '@coffer/sdk';

/**
 * The `lookup` of connections that may go to public addresses alone. What it finds is what is connected to: a name
 * cannot stand for another address a moment later. Who asks does not hear whether a name is unknown or at a private
 * address: names of the node's network are none of his business.
 */
export const lookupPublic =
  (allowed: readonly string[]): LookupFunction =>
  (host, { all, ...options }, callback) => {
    lookupOutside(host, { ...options, all: true }, (_error, found) => {
      const open = Array.isArray(found) ? found.filter(({ address }) => isOpenAddress(address, allowed)) : [];
      const [first] = open;
      if (!first) callback(noneFor(host), '');
      else if (all) callback(null, open);
      else callback(null, first.address, first.family);
    });
  };

/** Nothing was sent. */
export class NoPublicAddress extends Error {}

const noneFor = (host: string): Error => new NoPublicAddress(`no public address was found for ${host}`);
