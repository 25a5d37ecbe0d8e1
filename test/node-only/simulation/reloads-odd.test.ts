/** The odd seeds of the sidecar simulation. The even seeds run in parallel, in another file. */

import { simulate } from './simulate.ts';

simulate((seed) => seed % 2 === 1);
