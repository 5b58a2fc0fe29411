// No spec may reach the metadata service of a real instance. One that needs it sets up its own.
process.env.AWS_EC2_METADATA_DISABLED = 'true';

/**
 * One jest run for the whole workspace: sources are transformed by swc, packages resolve to their sources. Node's own loader loads them,
 * once for each worker (`tools/test/jest`).
 */
export default {
  roots: ['<rootDir>/libs', '<rootDir>/apps'],
  testMatch: ['**/*.spec.ts'],
  runtime: '<rootDir>/tools/test/jest/runtime.mjs',
  testEnvironment: '<rootDir>/tools/test/jest/environment.mjs',
  transform: {
    '^.+\\.ts$': [
      '@swc/jest',
      {
        jsc: {
          target: 'es2024',
          parser: { syntax: 'typescript', decorators: true },
          transform: { legacyDecorator: true, decoratorMetadata: true },
        },
        module: { type: 'es6' },
        sourceMaps: 'inline',
      },
    ],
  },
  modulePathIgnorePatterns: ['<rootDir>/.*/dist/'],
  // A test that hangs ends; one on a machine five times as busy as ours does not. Specs set no time of their own.
  testTimeout: 300_000,
  coverageDirectory: 'coverage',
  // Production code, whether a spec loads it or not.
  collectCoverageFrom: [
    '{libs,apps}/**/src/**/*.ts',
    '!**/dist/**',
    '!**/*.{spec,fixture}.ts',
    '!**/index.ts',
    '!libs/testing/**',
  ],
  coverageReporters: ['text-summary', 'json-summary', 'html'],
  maxWorkers: 2,
};
