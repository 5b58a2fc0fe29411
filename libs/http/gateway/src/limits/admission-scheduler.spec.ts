import { systemClock } from '@coffer/kernel';
import { AdmissionScheduler } from './admission-scheduler.ts';

/** A clock that stands still until it is told to go on. */
class StillClock {
  #nowMs = 0;
  #timers: { readonly atMs: number; readonly run: () => void }[] = [];
  readonly clock = {
    ...systemClock,
    monotonicMs: () => this.#nowMs,
    after: (delayMs: number, run: () => void) => {
      this.#timers.push({ atMs: this.#nowMs + delayMs, run });
      return () => undefined;
    },
  };

  advance(byMs: number): void {
    this.#nowMs += byMs;
    const due = this.#timers.filter(({ atMs }) => atMs <= this.#nowMs);
    this.#timers = this.#timers.filter((timer) => !due.includes(timer));
    for (const { run } of due) run();
  }
}

const nextTurn = (): Promise<void> => new Promise((resolve) => setImmediate(resolve));

describe('turns of the event loop', () => {
  it('have so many requests begun, and addresses take turns with the others', async () => {
    const admission = new AdmissionScheduler(2, 1);
    expect([admission.tryAdmit(true), admission.tryAdmit(true), admission.tryAdmit(true)]).toEqual([true, true, false]);
    const begun: string[] = [];
    for (const name of ['a1', 'a2', 'a3', 'b1'])
      admission.enqueue(true, name.charAt(0), () => {
        begun.push(name);
      });
    await nextTurn();
    expect(begun).toEqual(['a1', 'b1']);
    expect(admission.tryAdmit(true)).toBe(false);
    await nextTurn();
    expect(begun).toEqual(['a1', 'b1', 'a2', 'a3']);
    await nextTurn();
    expect(admission.tryAdmit(true)).toBe(true);
  });

  it('know of trusted clients whose requests are begun elsewhere', () => {
    const admission = new AdmissionScheduler(2, 1, new StillClock().clock);
    expect(admission.hasActiveClients).toBe(false);
    admission.authenticatedRequestReceived();
    expect(admission.hasActiveClients).toBe(true);
  });

  it('leave strangers a part of their own', async () => {
    const admission = new AdmissionScheduler(2, 1, new StillClock().clock);
    expect([admission.tryAdmit(false), admission.tryAdmit(false), admission.tryAdmit(true)]).toEqual([
      true,
      false,
      true,
    ]);
    const begun: string[] = [];
    for (const name of ['first', 'second'])
      admission.enqueue(false, 'a', () => {
        begun.push(name);
      });
    expect(admission.tryAdmit(true)).toBe(true);
    await nextTurn();
    expect(begun).toEqual(['first']);
    await nextTurn();
    expect(begun).toEqual(['first', 'second']);
  });

  it.each([
    [true, [1, 1, 2]],
    [false, [2, 2, 2]],
  ])('let strangers rest while others ask (%s)', async (othersAsk, expected) => {
    const time = new StillClock();
    const admission = new AdmissionScheduler(2, 1, time.clock);
    if (othersAsk) admission.tryAdmit(true);
    expect(admission.tryAdmit(false)).toBe(true);
    let begun = 1;
    admission.enqueue(false, 'a', () => begun++);
    // The turn of the first takes 2 ms: then strangers have none for 6.
    time.advance(2);
    const seen: number[] = [];
    for (const ms of [0, 5, 1]) {
      time.advance(ms);
      await nextTurn();
      seen.push(begun);
    }
    expect(seen).toEqual(expected);
  });

  it('are short while connections arrive, but strangers have theirs now and then', async () => {
    const time = new StillClock();
    const admission = new AdmissionScheduler(2, 1, time.clock);
    expect(admission.tryAdmit(false)).toBe(true);
    let begun = 0;
    admission.enqueue(false, 'a', () => begun++);
    admission.waitForHandshake('b', () => begun++);
    const seen: number[] = [];
    for (const ms of [0, 4, 5, 1]) {
      admission.accepts.connectionAccepted();
      expect(admission.tryAdmit(false)).toBe(false);
      time.advance(ms);
      await nextTurn();
      seen.push(begun);
    }
    expect(seen).toEqual([0, 0, 0, 2]);
    admission.enqueue(false, 'a', () => begun++);
    admission.accepts.connectionAccepted();
    await nextTurn();
    expect(begun).toBe(2);
    // This turn is empty, which the next one knows.
    await nextTurn();
    await nextTurn();
    expect(begun).toBe(3);
  });

  it('hold fewer requests while some are dear', async () => {
    const time = new StillClock();
    const admission = new AdmissionScheduler(8, 1, time.clock);
    const begunInATurn = async (): Promise<number> => {
      await nextTurn();
      await nextTurn();
      let begun = 0;
      while (admission.tryAdmit(true)) begun++;
      return begun;
    };
    expect(await begunInATurn()).toBe(8);
    admission.time(true, () => time.advance(2));
    expect(await begunInATurn()).toBe(2);
    admission.time(true, () => time.advance(30));
    expect(await begunInATurn()).toBe(1);
    for (let cheap = 0; cheap < 40; cheap++) admission.time(true, () => undefined);
    expect(await begunInATurn()).toBe(8);
  });
});

describe('a reconnect storm', () => {
  /** 500 queued handshakes of as many addresses, beside an active client. */
  function storm() {
    const time = new StillClock();
    const admission = new AdmissionScheduler(64, 2, time.clock);
    const started: string[] = [];
    const connect = (address: string) => admission.waitForHandshake(address, () => started.push(address));
    admission.authenticatedRequestReceived();
    for (let count = 0; count < 500; count++) connect(`client-${String(count)}`);
    return { time, admission, started, connect };
  }

  it('passes the throttle only as far as its clients authenticate', async () => {
    const { time, admission, started } = storm();
    await nextTurn();
    time.advance(2);
    const counts: number[] = [];
    for (const clients of [0, 1, 0, 4, 0, 0]) {
      for (let count = 0; count < clients; count++) admission.clientAuthenticated('a');
      started.length = 0;
      await nextTurn();
      counts.push(started.length);
    }
    expect(counts).toEqual([0, 4, 0, 12, 4, 0]);
  });

  it('gives every second start to the addresses of health probes', async () => {
    const { admission, started, connect } = storm();
    admission.probeReceived('kubelet');
    for (let count = 0; count < 3; count++) connect('kubelet');
    await nextTurn();
    await nextTurn();
    expect(started).toEqual(['kubelet', 'client-0', 'kubelet', 'client-1']);
  });

  it('gives no priority to applications that check the health, nor to the oldest of many addresses', async () => {
    const { admission, started, connect } = storm();
    for (let count = 0; count <= 64; count++) admission.probeReceived(`probe-${String(count)}`);
    admission.clientAuthenticated('probe-2');
    for (const address of ['probe-0', 'probe-1', 'probe-2']) connect(address);
    await nextTurn();
    expect(started.filter((address) => address.startsWith('probe'))).toEqual(['probe-1']);
  });
});
