/** The even seeds of the sidecar simulation. The odd seeds run in parallel, in another file. */

import { simulate } from './simulate.ts';

simulate((seed) => seed % 2 === 0);
