import { StorageError } from '@coffer/storage';
import { MembershipError } from '../membership.ts';

export const notActive = (): StorageError => new StorageError('not-active', 'this node is not the active node');

export const noLeader = (): StorageError =>
  new StorageError('no-leader', 'this node is not participating in the cluster (sealed)');

export const removedError = (): MembershipError =>
  new MembershipError('this node was removed from its cluster: empty its storage directory to rejoin');
