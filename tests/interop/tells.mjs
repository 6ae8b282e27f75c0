// Which tells hold (SPEC.md 13.8) and which records are withdrawn (13.10), in the scenes of compartment.json.

const HOME = "mia/home";

/** The audiences of the tells that hold, sorted. */
export function holding({ people, grants, only_by: onlyBy }) {
  const deserted = !Object.values(people).some((one) => one.circle === HOME && !one.node && !one.ended);
  const audiences = new Set();
  const isInsider = ({ circle, was }) => circle === HOME || audiences.has(circle) || (deserted && was === HOME);
  const holds = (tell, at) => tell.continues === null && tell.counts && !people[tell.by].node &&
    (onlyBy === null || people[tell.by].circle.startsWith(`${onlyBy}/`)) &&
    grants.some((one) => (one === tell || one.continues === at) && one.counts && one.to === tell.to &&
      isInsider(people[one.by]));
  for (let before = -1; before !== audiences.size;) {
    before = audiences.size;
    for (const tell of grants.filter(holds)) audiences.add(tell.to);
  }
  return [...audiences].sort();
}

export function isWithdrawn({ steps }) {
  const isOwn = (step) => step.counts && step.at_home && step.agency === "mia";
  return steps.some((step, at) => isOwn(step) && step.fields.hide === true && step.fields.undo !== true &&
    !steps.some((later) => isOwn(later) && later.saw.includes(at)));
}
