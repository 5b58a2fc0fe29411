import type { Delivery } from './webhook.ts';

/** Attempts that are kept of each webhook. */
export const DELIVERIES_MAX = 50;

/** The latest delivery attempts of each webhook, in the memory of the active node. */
export class DeliveryLog {
  readonly #byWebhook = new Map<string, readonly Delivery[]>();

  add(webhookId: string, delivery: Delivery): void {
    this.#byWebhook.set(webhookId, [delivery, ...this.of(webhookId).slice(0, DELIVERIES_MAX - 1)]);
  }

  /** Newest first. */
  of(webhookId: string): readonly Delivery[] {
    return this.#byWebhook.get(webhookId) ?? [];
  }

  /** Forgets all other webhooks. */
  retain(webhookIds: readonly string[]): void {
    for (const id of this.#byWebhook.keys()) if (!webhookIds.includes(id)) this.#byWebhook.delete(id);
  }
}
