// Places the entities of a chart: tied ones near each other, each in a cell of its own, so no label covers another.
// The same chart always gets the same picture.
export const CELL = { width: 116, height: 72 };
const ROUNDS = 40;
const CLEARANCE = 24; // between a tie and the middle of an icon that it passes
const BENDS = [0, -20, 20, -45, 45, -60, 60, -80, 80, -110, 110];
const squared = (a, b) => (a.x - b.x) ** 2 + (a.y - b.y) ** 2;

// The number of ties between every two entities, by the shortest way.
function distances(neighbours) {
  return neighbours.map((_, start) => {
    const reached = new Map([[start, 0]]);
    for (const [at, steps] of reached) {
      for (const next of neighbours[at]) if (!reached.has(next)) reached.set(next, steps + 1);
    }
    return neighbours.map((_, other) => reached.get(other) ?? 4);
  });
}

// Points whose distances resemble those: each pair is pulled towards its distance, by ever smaller steps.
function relax(wanted) {
  let seed = 1;
  const random = () => (seed = (seed * 48271) % 2147483647) / 2147483647;
  const points = wanted.map(() => ({ x: random(), y: random() }));
  for (let round = 0; round < ROUNDS; round++) {
    const step = 50 * 0.85 ** round;
    for (let left = Math.max(500, points.length ** 2 / 2); left > 0; left--) {
      const a = Math.floor(random() * points.length), b = Math.floor(random() * points.length);
      const dx = points[a].x - points[b].x, dy = points[a].y - points[b].y;
      const length = Math.sqrt(dx * dx + dy * dy);
      if (!length) continue;
      const pull = (Math.min(1, step / wanted[a][b] ** 2) * (length - wanted[a][b])) / length / 2;
      points[a].x -= pull * dx;
      points[a].y -= pull * dy;
      points[b].x += pull * dx;
      points[b].y += pull * dy;
    }
  }
  return points;
}

// The points, turned so that their longest side lies flat, and stretched over a sheet.
function stretch(points, width, height) {
  const mean = of => points.reduce((sum, point) => sum + of(point), 0) / points.length;
  const cx = mean(p => p.x), cy = mean(p => p.y);
  const angle = Math.atan2(2 * mean(p => (p.x - cx) * (p.y - cy)), mean(p => (p.x - cx) ** 2 - (p.y - cy) ** 2)) / 2;
  const spread = (values, size) => {
    const least = Math.min(...values), most = Math.max(...values);
    return values.map(value => size * (0.5 + (value - (least + most) / 2) / Math.max(1, most - least)));
  };
  const xs = spread(points.map(p => p.x * Math.cos(angle) + p.y * Math.sin(angle)), width);
  const ys = spread(points.map(p => p.y * Math.cos(angle) - p.x * Math.sin(angle)), height);
  return xs.map((x, at) => ({ x, y: ys[at] }));
}

// neighbours: for each entity, the numbers of those tied to it. Gives the middle of each one's cell.
export function layOut(neighbours) {
  const count = neighbours.length;
  const columns = Math.ceil(Math.sqrt(Math.min(count * 3, count * 1.6 + 20)));
  const cells = Array.from({ length: columns ** 2 }, (_, at) => {
    const row = Math.floor(at / columns);
    return { x: ((at % columns) + (row % 2) / 2) * CELL.width, y: row * CELL.height }; // like bricks: ties pass between
  });
  const points = stretch(relax(distances(neighbours)), (columns - 1) * CELL.width, (columns - 1) * CELL.height);
  const offset = at => squared(cells[at], points[at]);
  const lengths = at => neighbours[at].reduce((sum, to) => sum + squared(cells[at], cells[to]), 0);
  improve(cells, count, offset);
  improve(cells, count, at => offset(at) + (lengths(at) * count) / 150); // the fuller the sheet, the more short ties matter
  return cells.slice(0, count);
}

// Exchanges cells wherever that lowers the cost. The first `count` cells are taken, the others free.
function improve(cells, count, cost) {
  const both = (a, b) => cost(a) + (b < count ? cost(b) : 0);
  const exchange = (a, b) => ([cells[a], cells[b]] = [cells[b], cells[a]]);
  for (let round = 0; round < 6; round++) {
    for (let a = 0; a < count; a++) {
      for (let b = a + 1; b < cells.length; b++) {
        const before = both(a, b);
        exchange(a, b);
        if (both(a, b) >= before) exchange(a, b);
      }
    }
  }
}

// The path of a tie, and its middle. It bends around other entities: a line through one would show a tie that nobody has written.
export function route(from, to, places) {
  const length = Math.sqrt(squared(from, to)) || 1;
  const ux = (to.x - from.x) / length, uy = (to.y - from.y) / length;
  const between = places
    .map(({ x, y }) => ({ along: ((x - from.x) * ux + (y - from.y) * uy) / length, aside: (y - from.y) * ux - (x - from.x) * uy }))
    .filter(({ along }) => along > 0.01 && along < 0.99);
  const room = bend => Math.min(CLEARANCE, ...between.map(({ along, aside }) => Math.abs(aside - 2 * along * (1 - along) * bend)));
  const bend = BENDS.reduce((best, next) => (room(next) > room(best) ? next : best));
  const aside = distance => ({ x: (from.x + to.x) / 2 - uy * distance, y: (from.y + to.y) / 2 + ux * distance });
  return { path: `M${from.x} ${from.y}Q${aside(bend).x} ${aside(bend).y} ${to.x} ${to.y}`, middle: aside(bend / 2) };
}
