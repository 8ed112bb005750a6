// A lab sends its greeting before the page is open. The page shows it travel again, until the user
// does anything at all.

const first = 700; // ms until the first showing: the eye has found the picture by then
const every = 4500; // ms between two showings
const most = 12; // showings; a page that nobody looks at then comes to rest

const stiller = matchMedia("(prefers-reduced-motion: reduce)");

/** repeatGreeting has the scene repeat the story's message while that is the only one in the store. */
export function repeatGreeting(store, story, scene) {
  let left = most;
  for (const type of ["pointerdown", "keydown"]) addEventListener(type, () => (left = 0), { once: true });
  const show = () => {
    if (left === 0 || stiller.matches || store.messages.size > 1) return;
    const repeats = story.path.length > 0 && !document.hidden && !scene.pulses.moving;
    if (repeats) {
      scene.repeat(story.message);
      left--;
    }
    setTimeout(show, repeats || scene.pulses.moving ? every : first);
  };
  setTimeout(show, first);
}
