import { generateKeyPairSync } from 'node:crypto';
import { bringsOwnCurve, pemBringsOwnCurve } from './own-curve.ts';

const keyOn = (paramEncoding: 'explicit' | 'named') =>
  generateKeyPairSync('ec', { namedCurve: 'P-256', paramEncoding }).publicKey;
const own = keyOn('explicit');
const named = keyOn('named');

describe('a key that brings a curve of its own', () => {
  it('is known by its DER', () => {
    expect(bringsOwnCurve(own.export({ type: 'spki', format: 'der' }))).toBe(true);
    expect(bringsOwnCurve(named.export({ type: 'spki', format: 'der' }))).toBe(false);
  });

  it('is known by its PEM, whatever stands around it', () => {
    const pem = String(own.export({ type: 'spki', format: 'pem' }));
    const other = String(named.export({ type: 'spki', format: 'pem' }));
    const [begin = '', ...content] = pem.split('\n');
    for (const text of [
      pem,
      `words\n${pem}`,
      other + pem,
      pem.replaceAll('\n', '\r\n \t'),
      ...['', 'A', 'Ab', 'Abc'].map((word) => [begin, `Proc-Type: 4${word}`, '', ...content].join('\n')),
    ])
      expect(pemBringsOwnCurve(text)).toBe(true);
    for (const text of [other, '', 'words', begin, content.join('\n')]) expect(pemBringsOwnCurve(text)).toBe(false);
  });
});
