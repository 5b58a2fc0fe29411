import { Inject, Injectable } from '@nestjs/common';
import type { OnApplicationBootstrap, OnModuleDestroy } from '@nestjs/common';
import type { Clock, Log } from '@coffer/kernel';
import { CofferNode } from '@coffer/node';
import { LOG } from '../logging/logging.module.ts';
import type { RegistrationSettings } from '../settings/consul-settings.ts';
import type { PodRegistrationSettings } from '../settings/kubernetes-settings.ts';
import { RUNTIME } from '../settings/runtime.ts';
import type { ServerRuntime } from '../settings/runtime.ts';
import { SETTINGS } from '../settings/settings.ts';
import type { ServerSettings } from '../settings/settings.ts';
import { STORE } from '../storage/store.ts';
import type { Store } from '../storage/store.ts';
import { Announcement } from './announcement.ts';
import type { NodeState, Registry } from './announcement.ts';
import { canLoseOne } from './can-lose-one.ts';
import { ConsulService } from './consul-service.ts';
import { PodLabels } from './pod-labels.ts';
import { PodReplacer } from './pod-replacer.ts';

/** Announces this node where the settings say. */
@Injectable()
export class Registrar implements OnApplicationBootstrap, OnModuleDestroy {
  readonly #settings: ServerSettings;
  readonly #raft: Store['raft'];
  readonly #node: CofferNode;
  readonly #log: Log;
  readonly #clock: Clock;
  readonly #announcements: Announcement[] = [];

  constructor(
    @Inject(SETTINGS) settings: ServerSettings,
    @Inject(STORE) { raft }: Store,
    @Inject(CofferNode) node: CofferNode,
    @Inject(RUNTIME) { clock }: ServerRuntime,
    @Inject(LOG) log: Log,
  ) {
    this.#settings = settings;
    this.#raft = raft;
    this.#node = node;
    this.#clock = clock;
    this.#log = log;
  }

  async onApplicationBootstrap(): Promise<void> {
    const { registration, podRegistration } = this.#settings;
    if (registration) this.#announceAt(await this.#consul(registration));
    if (podRegistration) this.#announceAt(await this.#pod(podRegistration));
  }

  #announceAt(registry: Registry): void {
    this.#announcements.push(new Announcement(registry, () => this.#state(), this.#clock, this.#log));
  }

  async #state(): Promise<NodeState> {
    const { sealed, initialized } = await this.#node.sealStatus();
    return { sealed, initialized, active: !sealed && this.#node.ha().role === 'active' };
  }

  async #consul(settings: RegistrationSettings): Promise<Registry> {
    const { ConsulAgent } = await import('@coffer/storage-remote');
    const agent = new ConsulAgent(settings.connection, this.#clock, this.#log);
    return new ConsulService(agent, settings, this.#settings.apiAddress, this.#clock);
  }

  async #pod({ connection, pod, replacesPods }: PodRegistrationSettings): Promise<Registry> {
    const { KubernetesClient } = await import('@coffer/storage-remote');
    const client = new KubernetesClient(connection, this.#clock, this.#log);
    const replacer = replacesPods ? new PodReplacer(client, pod) : undefined;
    return new PodLabels(client, pod, () => this.#replace(replacer));
  }

  async #replace(replacer: PodReplacer | undefined): Promise<void> {
    const replaced = await replacer?.next(() => canLoseOne(this.#raft?.autopilotState()));
    if (replaced !== undefined) this.#log.info('replacing a pod because its StatefulSet changed', { pod: replaced });
  }

  async onModuleDestroy(): Promise<void> {
    await Promise.all(this.#announcements.map((announcement) => announcement.end()));
  }
}
