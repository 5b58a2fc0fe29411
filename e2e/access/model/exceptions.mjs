/** The ways to a marker that the direct request would not reach, as docs/security/threat-model.md names them. */
export const EXCEPTIONS = {
  ownRule: 'Routes with a rule of their own',
  rotation: 'Operating a rotation',
  sudoTransfer: 'Copying with `sudo`',
  wrappingToken: 'Wrapping tokens',
  secondPath: 'A rule for a second path',
  administration: 'Administration',
};
