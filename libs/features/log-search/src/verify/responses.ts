import { returns, schema } from '@coffer/sdk';

const verificationShape = {
  verified: schema.bool('Whether no problem was found.'),
  devices: schema.strings('The devices that were checked.'),
  entries: schema.int('Number of authentic entries.'),
  problem_count: schema.int('Number of problems.'),
  problems: schema.array('The first problems.', {
    type: schema.string('Kind of problem.'),
    message: schema.string('Its description.'),
    node_id: schema.string('The affected node.').optional(),
    file: schema.string('The affected file.').optional(),
    line: schema.int('The line in that file.').optional(),
    start_time: schema.string('Start of the affected period.').optional(),
    end_time: schema.string('End of that period.').optional(),
  }),
  limits: schema.strings('What this run could not detect.'),
};

export const verifyResponse = returns.data(
  schema.union('The result, or a cursor while the run continues.', [
    verificationShape,
    { cursor: schema.string('Continues the run.') },
  ]),
);
