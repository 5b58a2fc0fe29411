export * from './contracts/index.ts';
export * from './store/index.ts';
export { checksAtOnce } from './checks-at-once.ts';
export { freePort } from './free-port.ts';
export { TestNameServer } from './name-server.ts';
export { recordHello } from './recorded-hello.ts';
export { RecordWriter } from './record-writer.ts';
export { SeededRandom } from './sim/seeded-random.ts';
export { STRANGE_ANSWERS, withStranger } from './stranger-server.ts';
