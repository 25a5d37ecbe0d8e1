/** Why a rollout was begun, and who edited what it brings: `the sources changed (edited by helm)`. */
export function why(message: string, changedBy: string | undefined): string {
  return changedBy ? `${message} (edited by ${changedBy})` : message;
}
