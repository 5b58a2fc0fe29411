import { createHmac } from 'node:crypto';
import { status } from '@grpc/grpc-js';
import type { sendUnaryData } from '@grpc/grpc-js';
import type { Log } from '@coffer/kernel';
import { AccessFailure } from '@coffer/workload-access';
import type { AccessFailureKind, WorkloadSessions } from '@coffer/workload-access';
import { readOrder } from './mount-order.ts';
import type { MountOrder, ProviderDefaults } from './mount-order.ts';
import type { MountRequest, MountResponse } from './provider-service.ts';
import { readSecrets } from './read-secrets.ts';
import { checkTlsFiles } from './tls-files.ts';
import type { VersionKey } from './version-key.ts';

const CODES: Readonly<Record<AccessFailureKind, status>> = {
  mistake: status.INVALID_ARGUMENT,
  denied: status.PERMISSION_DENIED,
  missing: status.NOT_FOUND,
  unavailable: status.UNAVAILABLE,
};

/** Characters of a line in the log: a class may have any number of unknown names. */
const UNHEEDED_LENGTH_MAX = 500;

/** Answers the driver's calls: reads the secrets of a volume as the pod. Kubernetes shows failures in its events. */
export class MountHandler {
  readonly #defaults: ProviderDefaults;
  readonly #sessions: WorkloadSessions;
  readonly #versionKey: VersionKey;
  readonly #log: Log;

  constructor(defaults: ProviderDefaults, sessions: WorkloadSessions, versionKey: VersionKey, log: Log) {
    this.#defaults = defaults;
    this.#sessions = sessions;
    this.#versionKey = versionKey;
    this.#log = log;
  }

  async mount(request: MountRequest, answer: sendUnaryData<MountResponse>): Promise<void> {
    const { targetPath } = request;
    try {
      const order = readOrder(request, this.#defaults);
      const names = order.unheeded.join(', ').slice(0, UNHEEDED_LENGTH_MAX);
      if (names !== '') this.#log.warn('ignoring unknown parameters of a SecretProviderClass', { targetPath, names });
      const response = await this.#respond(order, (message) =>
        this.#log.warn('a mounted secret may not work', { targetPath, reason: message }),
      );
      this.#log.info('mounted', { targetPath, files: response.files.length });
      answer(null, response);
    } catch (error) {
      this.#log.error('failed to mount a volume', { targetPath, error });
      if (error instanceof AccessFailure) answer({ code: CODES[error.kind], message: error.message });
      // A file of TLS that is not there, say. Messages of others may hold anything.
      else if (error instanceof Error && 'syscall' in error) answer({ code: status.INTERNAL, message: error.message });
      else answer({ code: status.INTERNAL, message: 'see the log of the provider' });
    }
  }

  async #respond(order: MountOrder, warn: (message: string) => void): Promise<MountResponse> {
    if (order.login.server.address.startsWith('https:')) checkTlsFiles(order.login.server);
    const key = await this.#versionKey.get();
    const secrets = await readSecrets(order, this.#sessions, warn);
    return {
      files: secrets.map(({ object, contents }) => ({
        path: object.objectName,
        mode: object.filePermission ?? order.mode,
        contents,
      })),
      objectVersion: secrets.map(({ object, essence }) => ({
        id: object.objectName,
        // With the object, so that nobody sees which secrets are alike.
        version: key
          ? createHmac('sha256', key).update(JSON.stringify(object)).update(essence).digest('base64url')
          : '',
      })),
    };
  }
}
