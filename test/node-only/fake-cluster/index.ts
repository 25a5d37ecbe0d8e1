export { FakeCluster } from './fake-cluster.ts';
export { measureGates, recordMeasurement } from './gate-results.ts';
export { runControllers, runKubelet } from './kubernetes.ts';
export type { OtherPart } from './other-part.ts';
export { countFailures, observeProbe, type ReadinessProbe } from './readiness-probe.ts';
export { aRestartingCluster, createRestartingCluster } from './replaced-pods.ts';
export {
  aCluster,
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
