import { constraintsOf } from '../../../certificates/certificate.ts';
import type { Values } from '../../../engines/layouts/object-kind.ts';
import { displayOf, valueOf } from '../../../engines/setting.ts';
import type { Setting } from '../../../engines/setting.ts';
import { guideSetting } from '../guide-setting.ts';

type Texts = Readonly<Record<string, string>>;

const list = (label: string): Setting => guideSetting(label, { type: 'array', items: { type: 'string' } }, false);

/** The inputs for the constraints of a CA, by their field of `sign-intermediate`. */
export const CONSTRAINTS: Readonly<Record<string, Setting>> = {
  permitted_dns_domains: list('Permitted DNS domains'),
  excluded_dns_domains: list('Excluded DNS domains'),
  permitted_ip_ranges: list('Permitted IP ranges'),
  excluded_ip_ranges: list('Excluded IP ranges'),
  permitted_email_addresses: list('Permitted email addresses'),
  excluded_email_addresses: list('Excluded email addresses'),
  permitted_uri_domains: list('Permitted URI domains'),
  excluded_uri_domains: list('Excluded URI domains'),
  max_path_length: guideSetting('Maximum path length', {
    description: '0 forbids further CAs below it; -1 sets no limit.',
  }),
};

/** The constraints of a certificate as the inputs hold them; without one, those of a new issuing CA. */
export function constraintTexts(pem: string | undefined): Texts {
  const { names, pathLength } = pem === undefined ? { names: undefined, pathLength: 0 } : constraintsOf(pem);
  const lists = Object.keys(CONSTRAINTS).map((name): [string, string] => [name, names?.[name]?.join('\n') ?? '']);
  return { ...Object.fromEntries(lists), max_path_length: String(pathLength) };
}

export const constraintValues = (texts: Texts): Values =>
  Object.fromEntries(Object.entries(CONSTRAINTS).map(([name, setting]) => [name, valueOf(setting, texts[name] ?? '')]));

/** `Permitted DNS domains: example.com. Maximum path length: 0` */
export const describeConstraints = (texts: Texts): string =>
  Object.entries(CONSTRAINTS)
    .flatMap(([name, setting]) => {
      const text = texts[name]?.replaceAll(/\s*,\s*/g, '\n').trim();
      return text ? `${setting.label}: ${displayOf(setting, text)}` : [];
    })
    .join('. ');
