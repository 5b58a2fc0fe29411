import { spawnSync } from 'node:child_process';
import { SoftHsm } from '@coffer/testing/clouds';

const hsm = new SoftHsm();
afterAll(() => hsm.remove());

/** In a process of its own, since a fault here is a crash. */
function run(script: string) {
  const source = `
    const { Cryptoki } = await import(${JSON.stringify(new URL('cryptoki.ts', import.meta.url))});
    const library = new Cryptoki(${JSON.stringify(hsm.library)});
    library.call('C_Initialize', 0);
    const count = library.struct(0);
    const call = (times) => { while (times--) library.call('C_GetSlotList', 1, 0, count); };
    ${script}`;
  const env = { ...process.env, SOFTHSM2_CONF: hsm.settings };
  return spawnSync(process.execPath, ['--expose-gc', '--input-type=module', '-e', source], { env, encoding: 'utf8' });
}

describe('the binding', () => {
  it('keeps the library loaded through garbage collection', () => {
    const script = 'for (let round = 0; round < 5; round++) { gc(); await new Promise(setImmediate); call(1); }';
    expect(run(script)).toMatchObject({ status: 0, signal: null });
  });

  it('retains no memory for a call', () => {
    const { stdout, status } = run(`
      const after = (times) => (call(times), gc(), process.memoryUsage.rss());
      const before = after(10000);
      process.stdout.write(String((after(20000) - before) / 20000));`);
    expect(Number.parseFloat(stdout)).toBeLessThan(500);
    expect(status).toBe(0);
  });
});
