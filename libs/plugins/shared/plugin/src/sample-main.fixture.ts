/** The program of the sample plugin. With the argument `auth` it is an auth method. */
import { sampleEngine, sampleMethod } from './sample-engine.fixture.ts';
import { serve } from './serve.ts';

serve(process.argv[2] === 'auth' ? { kind: 'auth', type: sampleMethod } : { kind: 'secret', type: sampleEngine });
