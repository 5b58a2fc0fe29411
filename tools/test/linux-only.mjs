/** A test that needs Linux has "(needs Linux: WHY)" in its reported name. A spec writes that into its title. */

/**
 * The `skip` option of a test in `e2e`, which the reporter adds to its name.
 *
 * @param {string} why what only Linux has
 * @param {string} [platform]
 * @returns {string | false}
 */
export const needsLinux = (why, platform = process.platform) => platform !== 'linux' && `needs Linux: ${why}`;

/** @param {string} name of a test @param {string} [platform] @returns {boolean} */
export const isSkippedOffLinux = (name, platform = process.platform) =>
  platform !== 'linux' && name.includes('(needs Linux: ');
