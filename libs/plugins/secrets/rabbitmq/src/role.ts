import { collection } from '@coffer/sdk';

/** Regular expressions of names of queues and exchanges. */
export interface Permission {
  readonly configure: string;
  readonly write: string;
  readonly read: string;
}

/** Regular expressions of routing keys. */
export type TopicPermission = Omit<Permission, 'configure'>;

/** What new users may do. */
export interface Role {
  /** With commas between them. */
  readonly tags: string;
  readonly vhosts: Readonly<Record<string, Permission>>;
  /** By vhost and exchange. Absent where the request had none. */
  readonly vhostTopics?: Readonly<Record<string, Readonly<Record<string, TopicPermission>>>> | undefined;
  readonly isSharedPerEntity: boolean;
}

export const roles = collection<Role>('role/');
