/** Loaded before the tests, so that only a change of the code can fail a property test. SEED=… tries other inputs. */

import { configureGlobal } from 'fast-check';

configureGlobal({ seed: Number(process.env['SEED'] ?? 1) });
