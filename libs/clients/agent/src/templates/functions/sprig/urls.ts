import { TemplateError, typeOf } from '@coffer/go-template';
import type { GoMap, Value } from '@coffer/go-template';
import { of } from '../define.ts';
import type { Functions } from '../define.ts';

/** RFC 3986, appendix B. The class `URL` would normalise hosts, ports and paths, which Go leaves as they are. */
const PARTS = /^(?:([A-Za-z][A-Za-z\d+.-]*):)?(?:\/\/(?:([^/?#]*)@)?([^/?#]*))?([^?#]*)(?:\?([^#]*))?(?:#(.*))?$/s;
const HOST = /^(?:\[([^\]]*)\]|([^[\]\s\\^`{|}]*?))(?::\d*)?$/;

/** The bytes that Go escapes in each part. */
const ESCAPED = {
  user: /[^\w.~$&+,;=-]/g,
  host: /[^\w.~!$&'()*+,;=:[\]<>"-]/g,
  path: /[^\w.~$&+,/:;=@-]/g,
  fragment: /[^\w.~$&+,/:;=?@!()*-]/g,
};

/** It does not quote the URL, which may hold a password. */
const invalid = (what: string): TemplateError => new TemplateError(`unable to parse url: invalid ${what}`);

const escaped = (text: string, part: keyof typeof ESCAPED): string =>
  text.replace(ESCAPED[part], (byte) => `%${byte.charCodeAt(0).toString(16).toUpperCase().padStart(2, '0')}`);

function unescaped(text: string): string {
  if (/%(?![\da-f]{2})/i.test(text)) throw invalid('escape');
  return text.replace(/%(..)/g, (_all, hex: string) => String.fromCharCode(Number.parseInt(hex, 16)));
}

function userinfoOf(text: string): string {
  if (/[^\w.~!$&'()*+,;=:%@-]/.test(text)) throw invalid('userinfo');
  const parts = /^([^:]*):(.*)$/.exec(text)?.slice(1) ?? [text];
  return parts.map((part) => escaped(unescaped(part), 'user')).join(':');
}

function hostnameOf(host: string): string {
  const [, bracketed, name] = HOST.exec(host) ?? [];
  if (bracketed === undefined && (name === undefined || /:[^:]*[^:\d][^:]*$/.test(host))) throw invalid('host or port');
  return unescaped(bracketed ?? name ?? '');
}

function parsed(text: string): Value {
  if (/[^ -~\x80-\xff]/.test(text)) throw invalid('control character');
  const [, scheme = '', userinfo = '', host = '', path = '', query = '', fragment = ''] = PARTS.exec(text) ?? [];
  if (scheme === '' && /^[^/]*:/.test(path)) throw invalid('scheme');
  const isOpaque = scheme !== '' && !path.startsWith('/');
  return new Map(
    Object.entries({
      scheme: scheme.toLowerCase(),
      userinfo: userinfoOf(userinfo),
      host: unescaped(host),
      hostname: hostnameOf(host),
      path: isOpaque ? '' : unescaped(path),
      opaque: isOpaque ? path : '',
      query,
      fragment: unescaped(fragment),
    }),
  );
}

function joined(map: GoMap): string {
  const part = (name: string): string => {
    const value = map.get(name) ?? '';
    if (typeof value === 'string') return value;
    throw new TemplateError(`${name}: expected a string, got ${typeOf(value)}`);
  };
  const marked = (before: string, text: string, after = ''): string => (text === '' ? '' : before + text + after);
  const [scheme, path] = [marked('', part('scheme'), ':'), escaped(part('path'), 'path')];
  const authority = marked('', userinfoOf(part('userinfo')), '@') + escaped(part('host'), 'host');
  const start = authority !== '' || (scheme !== '' && path !== '') ? `//${authority}` : '';
  const slash =
    part('host') !== '' && /^[^/]/.test(path) ? '/' : scheme + start === '' && /^[^/]*:/.test(path) ? './' : '';
  const end = marked('?', part('query')) + marked('#', escaped(part('fragment'), 'fragment'));
  return scheme + (part('opaque') || start + slash + path) + end;
}

export const SPRIG_URLS: Functions = {
  urlJoin: { parameters: ['map[string]interface {}'], run: (map) => joined(map as GoMap) },
  urlParse: of(['string'], parsed),
};
