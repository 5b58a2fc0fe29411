import type { Certificate } from './records.ts';
import { nextOrderMs } from './schedule.ts';

/** RFC 3339; empty for none. */
export const timeText = (ms: number | undefined): string => (ms === undefined ? '' : new Date(ms).toISOString());

function stateOf({ issued, failures }: Certificate, nowMs: number): string {
  if (!issued) return failures > 0 ? 'failed' : 'pending';
  if (issued.revokedMs !== undefined) return 'revoked';
  return issued.notAfterMs > nowMs ? 'valid' : 'expired';
}

function orderStateOf({ order }: Certificate): string {
  if (!order) return '';
  return order.isAnswered ? 'waiting for the authority' : 'waiting for DNS';
}

/** What is known of a certificate, and no secret. */
export function statusOf(certificate: Certificate, nowMs: number) {
  const { wish, issued, former, order, plan, failures, lastError } = certificate;
  return {
    account: wish.account,
    dns_provider: wish.provider,
    domains: wish.domains,
    key_type: wish.keyType,
    key_bits: wish.keyBits,
    status: stateOf(certificate, nowMs),
    serial_number: issued?.serialNumber ?? '',
    not_after: timeText(issued?.notAfterMs),
    former_serial_numbers: former
      .filter(({ notAfterMs, revokedMs }) => notAfterMs > nowMs && revokedMs === undefined)
      .map(({ serialNumber }) => serialNumber),
    order: orderStateOf(certificate),
    next_order_time: order ? '' : timeText(nextOrderMs(certificate)),
    next_order_by: order ? '' : (plan?.by ?? ''),
    renewal_info_error: plan?.windowError ?? '',
    failures,
    last_error: lastError?.text ?? '',
    last_error_time: timeText(lastError?.atMs),
  };
}
