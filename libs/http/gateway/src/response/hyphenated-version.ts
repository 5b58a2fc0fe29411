import { REPORTED_VERSION } from '@coffer/kernel';
import type { Rendered } from '@coffer/core-pipeline';

const STATUS_PATH = /^sys\/(?:health|seal-status|unseal)\/?$/;
const HYPHENATED = REPORTED_VERSION.replace(/\+.*/, (metadata) => metadata.replaceAll('.', '-'));

/** For clients that split the version at every dot. What nodes exchange and store keeps its dots. */
export function withHyphenatedVersion(path: string, rendered: Rendered): Rendered {
  const { body } = rendered;
  if (typeof body !== 'string' || !STATUS_PATH.test(path)) return rendered;
  return { ...rendered, body: body.replace(`"version":"${REPORTED_VERSION}"`, `"version":"${HYPHENATED}"`) };
}
