/** Why an entry with such a name stays behind. */
export const DOT_SEGMENTS = 'its name has a "." or ".." segment, which cannot be used in a request path';

/** Whether a path leads out of its place, also where a server on the way decodes it: the source may be anybody's. */
export const hasDotSegment = (path: string): boolean => /(^|\/)(\.|%2e){1,2}(\/|$)/i.test(path);
