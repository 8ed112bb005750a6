// Reloads the page if one of its scripts or styles fails to load. A browser aborts its requests when the
// machine's network changes, as it does whenever Docker starts a container. If this file fails too, the
// page's own text asks for a reload.

{
  const maxReloads = 10; // After so many failures in a row, the cause is not a passing one.
  const reloadAfter = 1000; // milliseconds
  const reloads = history.state?.reloads ?? 0;
  let failed = false;

  addEventListener("error", (event) => {
    failed ||= event.target instanceof HTMLScriptElement || event.target instanceof HTMLLinkElement;
  }, true);

  addEventListener("load", () => {
    const retry = failed && reloads < maxReloads;
    if (retry || reloads) history.replaceState({ reloads: retry ? reloads + 1 : 0 }, "");
    if (retry) setTimeout(() => location.reload(), reloadAfter);
  });
}
