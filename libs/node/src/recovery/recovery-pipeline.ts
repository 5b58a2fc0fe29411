import { Pipeline, render } from '@coffer/core-pipeline';
import type { LargeBodySender, PipelineDeps, Rendered } from '@coffer/core-pipeline';
import type { Secret } from '@coffer/kernel';
import { RequestError } from '@coffer/sdk';
import type { Request } from '@coffer/sdk';
import type { RecoveryNode } from './recovery-node.ts';

/** What is said of every other path; with 404, as Vault does, so that no load balancer sends clients here. */
export const ONLY_RECOVERY =
  'this server is in recovery mode: expected sys/generate-recovery-token/attempt, …/update or sys/raw/…';

/** The way of a request on a node in recovery mode: that of a sealed node, which knows one token. */
export class RecoveryPipeline extends Pipeline {
  readonly #node: RecoveryNode;

  constructor(node: RecoveryNode, means: Pick<PipelineDeps, 'inFlight' | 'clock' | 'log'>) {
    super({ ...means, node, forwarder: { forward: () => Promise.reject(new RequestError('standby')) } });
    this.#node = node;
  }

  override async handle(request: Request): Promise<Rendered> {
    const isServed = this.#node.sealedRouter.route(request.namespace, request.path)?.path !== undefined;
    if (isServed && request.operation !== 'help') return super.handle(request);
    return render(request, { kind: 'failed', error: new RequestError('unsupported-path', ONLY_RECOVERY) });
  }

  override isKnown(token: Secret<string>): Promise<boolean> {
    return Promise.resolve(this.#node.isToken(token));
  }

  override preauthorize({ token }: LargeBodySender): Promise<void> {
    return this.#node.isToken(token) ? Promise.resolve() : Promise.reject(new RequestError('invalid-token'));
  }
}
