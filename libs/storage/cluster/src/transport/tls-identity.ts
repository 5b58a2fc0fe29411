import type { SecureContextOptions } from 'node:tls';
import type { CancelTimer, Clock, Log, Random } from '@coffer/kernel';
import type { ClusterTls } from '../cluster.ts';
import { certificatesOf, issueNodeCertificate, LEAF_LIFE_MS, trustAnchors } from './cluster-ca.ts';
import type { NodeCertificate } from './cluster-ca.ts';
import { doorName } from './node-name.ts';

/** A new certificate is signed when less than this part of its life is left. */
const RENEW_BELOW = 2 / 3;
/** A machine that was suspended for days wakes with a certificate that others refuse until it is renewed. */
const LOOK_EVERY_MS_MAX = 2000;
/** How often within the life of a certificate the node checks whether a new one is due. */
const LOOKS = 24;

/** What an identity is kept with. */
interface IdentityMeans {
  readonly clock: Clock;
  readonly random: Random;
  readonly log: Log;
  /** How long a certificate is good for, in milliseconds; `LEAF_LIFE_MS` where it is not given. */
  readonly leafLifeMs?: number;
}

/** This node's own certificate, renewed in good time for as long as the process runs. */
export class TlsIdentity {
  readonly nodeId: string;
  readonly clusterId: string;
  #tls: ClusterTls;
  #anchors: readonly string[];
  readonly #clock: Clock;
  readonly #random: Random;
  readonly #log: Log;
  readonly #lifeMs: number;
  #certificate: NodeCertificate;
  #cancel: CancelTimer | undefined;
  #onRenewed: () => void = () => undefined;

  private constructor(
    identity: { readonly nodeId: string; readonly clusterId: string; readonly tls: ClusterTls },
    means: IdentityMeans,
    certificate: NodeCertificate,
  ) {
    this.nodeId = identity.nodeId;
    this.clusterId = identity.clusterId;
    this.#tls = identity.tls;
    this.#anchors = trustAnchors(identity.tls, means.random);
    this.#clock = means.clock;
    this.#random = means.random;
    this.#log = means.log;
    this.#lifeMs = lifeOf(means);
    this.#certificate = certificate;
  }

  /** @throws RangeError if the node id cannot stand in a certificate */
  static async create(
    identity: { readonly nodeId: string; readonly clusterId: string; readonly tls: ClusterTls },
    means: IdentityMeans,
  ): Promise<TlsIdentity> {
    const { clock, random } = means;
    const certificate = await issueNodeCertificate(identity.tls, identity.nodeId, clock, random, lifeOf(means));
    return new TlsIdentity(identity, means, certificate);
  }

  /** What both ends of a connection are set up with: this certificate, and no authorities but the cluster's. */
  secureOptions(): SecureContextOptions {
    return {
      ca: [...this.#anchors],
      cert: this.#certificate.certificate,
      key: this.#certificate.key.reveal(),
      minVersion: 'TLSv1.3',
      maxVersion: 'TLSv1.3',
    };
  }

  /** The name to ask for at others' cluster ports: of the authority that signs, which all of them trust by then. */
  get doorName(): string {
    return doorName(certificatesOf(this.#tls.caCertificate)[0] ?? '');
  }

  /** Whether who asks for this name knows an authority of the cluster. */
  opensTo(serverName: string | undefined): boolean {
    return certificatesOf(this.#tls.caCertificate).some((authority) => doorName(authority) === serverName);
  }

  /** Keeps the certificate fresh until `stop`. */
  start(onRenewed: () => void): void {
    this.#onRenewed = onRenewed;
    this.#cancel = this.#clock.every(Math.min(LOOK_EVERY_MS_MAX, this.#lifeMs / LOOKS), () => {
      const leftMs = this.#certificate.notAfterMs - this.#clock.nowMs();
      // More than a whole life: the clock was set back, and by the others' the certificate is not valid yet.
      if (leftMs >= this.#lifeMs * RENEW_BELOW && leftMs <= this.#lifeMs) return;
      this.renew(this.#tls).catch((error: unknown) =>
        this.#log.error('cannot renew the certificate of the cluster port', { error }),
      );
    });
  }

  /** Trusts these authorities from now on, and shows a new certificate of the first; connections go on. */
  async renew(tls: ClusterTls): Promise<void> {
    this.#tls = tls;
    this.#anchors = trustAnchors(tls, this.#random);
    const certificate = await issueNodeCertificate(tls, this.nodeId, this.#clock, this.#random, this.#lifeMs);
    // Another change may have overtaken this one.
    if (this.#tls !== tls) return;
    this.#certificate = certificate;
    this.#onRenewed();
  }

  stop(): void {
    this.#cancel?.();
  }
}

const lifeOf = ({ leafLifeMs }: IdentityMeans): number => Math.min(leafLifeMs ?? LEAF_LIFE_MS, LEAF_LIFE_MS);
