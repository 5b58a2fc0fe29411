import { createRequire } from 'node:module';
import './sound-messages.ts';

it('patches the copy of pg-protocol that pg loads', () => {
  const requireAsPg = createRequire(createRequire(import.meta.url).resolve('pg'));
  const { BufferReader } = requireAsPg('pg-protocol/dist/buffer-reader.js');
  const reader = new BufferReader();
  reader.setBuffer(0, Buffer.from('abc'));
  expect(reader.string(2)).toBe('ab');
  expect(() => reader.string(2)).toThrow('truncated message');
});
