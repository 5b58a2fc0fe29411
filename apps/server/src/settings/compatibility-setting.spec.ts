import { parseServerConfig } from '@coffer/config';
import { compatibilityFrom } from './compatibility-setting.ts';

const fromFile = (text: string) =>
  parseServerConfig(`storage "inmem" {} listener "tcp" { tls_disable = true } compatibility = "${text}"`).compatibility;
const fromEnvironment = (text: string) => compatibilityFrom({ COFFER_COMPATIBILITY: text });

it.each([fromFile, fromEnvironment])('reads the compatibility setting (%#)', (read) => {
  expect(['0.3', 'none', ''].map(read)).toEqual(['0.3', 'none', undefined]);
  expect(() => read('0.2')).toThrow(/compatibility.*expected one of 0\.3, none/i);
});
