import { badRequest, definePath, field } from '@coffer/sdk';
import type { MountContext, ReadableView } from '@coffer/sdk';
import { FORGET_FAILURES_MS, passcodeAt, pauseMsAfter, stepAt, stepOf } from '@coffer/totp';
import { UNUSED, bytesOf, keys, uses } from './records.ts';
import type { KeyUse, TotpKey } from './records.ts';
import { codeResponse, validationResponse } from './responses.ts';

/** Wrong codes in a row before there is a pause. */
const ATTEMPTS_MAX = 5;

/** @throws RequestError `bad-request` where there is none */
async function keyNamed(view: ReadableView, name: string): Promise<TotpKey> {
  const key = await keys.get(view, name);
  if (!key) throw badRequest(`unknown key: ${name}`);
  return key;
}

/** For how long no code counts, in milliseconds. A pause that a clock far ahead began is over. */
const pauseLeftMs = ({ pausedUntilMs, failedMs }: KeyUse, { periodSeconds }: TotpKey, nowMs: number): number =>
  failedMs > nowMs + periodSeconds * 1000 ? 0 : Math.max(0, pausedUntilMs - nowMs);

function afterFailure(use: KeyUse, { periodSeconds }: TotpKey, nowMs: number): KeyUse {
  const failures = (Math.abs(nowMs - use.failedMs) < FORGET_FAILURES_MS ? use.failures : 0) + 1;
  const pausedUntilMs = nowMs + pauseMsAfter(failures, ATTEMPTS_MAX, periodSeconds);
  return { ...use, failures, failedMs: nowMs, pausedUntilMs };
}

export const codePath = definePath('code/:name', {
  fields: {
    name: field.name('Name of the key.'),
    code: field.string('The TOTP code to validate.', { secret: true }),
  },
  work: 'key-use',
  help: {
    synopsis: 'Generates or validates a TOTP code.',
    description:
      'Using a code invalidates it and all earlier codes. After five wrong codes in a row, the key is locked for an increasing time.',
  },
  effect: 'ordinary',
  target: false,
  read: {
    summary: 'The current code',
    response: codeResponse,
    handler: async (_: MountContext, { name }, { view, nowMs }) => {
      const key = await keyNamed(view, name);
      return { data: { code: passcodeAt(stepAt(nowMs, key), bytesOf(key), key) } };
    },
  },
  update: {
    summary: 'Validate a code',
    response: validationResponse,
    handler: async (_: MountContext, { name, code: sent = '' }, { view, nowMs }) => {
      const code = sent.trim();
      const key = await keyNamed(view, name);
      if (code === '') throw badRequest('the code value is required');
      // It cannot be a guess that succeeds, so it does not count as one.
      if (code.length !== key.digits || !/^\d+$/.test(code)) return { data: { valid: false } };
      const use = (await uses.get(view, name)) ?? UNUSED;
      const pauseSeconds = Math.ceil(pauseLeftMs(use, key, nowMs) / 1000);
      if (pauseSeconds > 0)
        throw badRequest(`too many wrong codes for the key; try again in ${String(pauseSeconds)} seconds`);
      const step = stepOf(code, bytesOf(key), key, nowMs, key.skewSteps);
      if (step !== undefined && step <= use.lastStep)
        throw badRequest('code already used; wait until the next time period');
      uses.put(view, name, step === undefined ? afterFailure(use, key, nowMs) : { ...UNUSED, lastStep: step });
      return { data: { valid: step !== undefined } };
    },
  },
});
