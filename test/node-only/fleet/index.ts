export { Fleet } from './fleet.ts';
export { measureGates, recordMeasurement } from './gate-results.ts';
export { runControllers, runKubelet } from './kubernetes.ts';
export type { OtherPart } from './other-part.ts';
export { countFailures, observeProbe, type ReadinessProbe } from './readiness-probe.ts';
export { aRestartingFleet, createRestartingFleet } from './replaced-pods.ts';
export {
  aFleet,
  apply,
  askedPods,
  change,
  join,
  refuse,
  reportServing,
  setReadinessProbes,
} from './scripted-pods.ts';
export { addSecondWorkload, type Policies } from './second-workload.ts';
export { aPolicy, WRITES } from './settings.ts';
