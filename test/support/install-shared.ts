/**
 * Installs the operator that the cluster tests share. It uses the chart's default Lease settings,
 * because a leader on a busy machine can lose a shorter Lease. `--patient` is for runs that never
 * disrupt the operator: see `PATIENT_VALUES`.
 */

import { applyOperator, PATIENT_VALUES, USUAL_LEASE } from './operator.ts';

await applyOperator(process.argv.includes('--patient') ? PATIENT_VALUES : USUAL_LEASE);
