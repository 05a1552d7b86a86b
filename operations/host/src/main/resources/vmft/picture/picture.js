/* Draws machines from the data of a finished run in this file, or from GET data once a second. */
"use strict";
(() => {
  const PERIOD = 1000;
  const SILENT_AFTER = 3000;
  const MOST_DOTS = 12; // a second
  const TRAVEL = 1200;
  const SLOW_MOTION = 10000;

  const CHARTS = [
    { key: "answers", title: "Answers to clients a second", color: "--output" },
    { key: "entries", title: "Log entries a second", color: "--good" },
    { key: "outputs", title: "Outputs a second", color: "--output" },
    { key: "holdMicros", title: "An output is held, in µs", color: "--output" },
    { key: "lagMicros", title: "The backup is behind, in ms", scale: 1e-3, color: "--good" },
    { key: "instructions", title: "Million instructions a second", scale: 1e-6, color: "--good" },
  ];

  const SHIELD = "M12 1 3 4.5v6.6c0 5.4 3.8 9.9 9 11.9 5.2-2 9-6.5 9-11.9V4.5z";
  const ICONS = {
    good: [SHIELD, "m7.5 12 3.2 3.2 6-6.4"],
    bad: [SHIELD, "m8.5 8.5 7 7m0-7-7 7"],
    neutral: ["M3 12h4l3-8 4 16 3-8h4"],
  };

  const finished = JSON.parse(document.getElementById("data").textContent);
  const still = matchMedia("(prefers-reduced-motion: reduce)");
  const views = new Map();

  // --- Elements. Whatever comes from a host or guest is a text node. ---

  function el(name, className, ...children) {
    const element = document.createElement(name);
    element.className = className;
    element.append(...children);
    return element;
  }

  function svg(name, attributes, ...children) {
    const element = document.createElementNS("http://www.w3.org/2000/svg", name);
    Object.entries(attributes).forEach(([key, value]) => element.setAttribute(key, value));
    element.append(...children);
    return element;
  }

  function icon(kind) {
    const paths = ICONS[kind].map((d) => svg("path", { d }));
    return svg(
      "svg",
      { viewBox: "0 0 24 24", fill: "none", stroke: "currentColor", "stroke-width": 2.2, "aria-hidden": true },
      ...paths);
  }

  const number = (value, digits = 0) =>
    value.toLocaleString("en", { maximumFractionDigits: digits, minimumFractionDigits: digits });
  const short = (value) => number(value, value && Math.abs(value) < 10 ? 1 : 0);
  const clock = (millis) => new Date(millis).toTimeString().slice(0, 8);
  const known = (value) => value !== undefined && value !== null;

  // --- The pair, as figure 1 of the paper draws it ---

  const ROLES = {
    live: { text: "runs the machine" },
    backup: { text: "follows, ready to take over" },
    joining: { text: "catches up, cannot take over yet" },
    claiming: { text: "hears nothing" },
    lost: { text: "✕ failed" },
    none: { text: "✕ no backup" },
  };

  function host() {
    const view = { name: el("p", "name"), role: el("p", "role"), count: el("p", "count"), out: el("div", "out") };
    view.element = el("div", "host", view.name, view.role, view.count);
    return view;
  }

  function pair() {
    const hosts = [host(), host()];
    const log = el("div", "lane");
    const back = el("div", "lane back");
    const above = el("span", "");
    const below = el("span", "");
    const unit = el("span", "quiet");
    const rule = outputRule();
    const moment = el("p", "moment"); // in slow motion
    const element =
      el("div", "pair card", hosts[0].element, el("div", "channel", above, log, back, below, unit), hosts[1].element,
        hosts[0].out, rule.element, moment, hosts[1].out, el("p", "clients", "Clients"));
    let places = []; // a host stays where it was first seen, also when the other one takes over

    function update({ replicas: reported, samples, takeover, protected: isProtected }, speed = 1) {
      const replicas = reported.map((it) => (it.role === "backup" && isProtected === false ? { ...it, role: "joining" } : it));
      const rates = samples?.at(-1) ?? {};
      places = place(places.length || !takeover?.from ? places : [takeover.from, takeover.to], replicas);
      const shown = places.map((name) => replicas.find((it) => it.host === name) ?? { host: name, role: "lost" });
      const has = (role) => shown.some((it) => it.role === role);
      const linked = has("live") && (has("backup") || has("joining"));
      shown.forEach((replica, at) => drawHost(hosts[at], replica, linked && has("backup")));
      if (shown.length === 1) {
        drawHost(hosts[1], { host: "–", role: "none" }, false);
      }
      element.classList.toggle("swapped", shown[1]?.role === "live");
      element.classList.toggle("broken", !linked);
      rule.element.classList.toggle("unused", !has("backup"));
      above.replaceChildren(...(linked && known(rates.entries) ? [el("b", "", number(rates.entries)), " log entries a second"] : ["log entries"]));
      below.textContent = linked ? "acknowledgements" : "✕ nobody follows";
      rule.held.textContent = known(rates.holdMicros) ? `held for ${number(rates.holdMicros)} µs` : "held";
      const each = dots(log, linked ? rates.entries * speed : 0, 0);
      dots(back, linked ? rates.entries * speed : 0, TRAVEL / 2);
      unit.textContent = each > 1 ? `one dot: ${number(each)} entries` : "";
    }

    return { element, update, moment };
  }

  /** Figure 2 of the paper: what happens to an output, from left to right. */
  function outputRule() {
    const text = (x, y, anchor, label) => svg("text", { x, y, "text-anchor": anchor }, label);
    const line = (d, className) => svg("path", { d, class: className });
    const held = text(150, 14, "middle", "held");
    const drawing =
      svg("svg", { viewBox: "0 0 320 104" },
        text(0, 34, "start", "live"), text(0, 88, "start", "backup"),
        line("M50 30H316M50 84H316", "time"), line("M70 30H230", "held"),
        line("M74 34 136 79m-3-8 3 8-8-1", "log"), line("M154 80 226 35m-8 1 8-1-3 8", "log back"),
        line("M230 30V4m-5 7 5-7 5 7", "held leaves"),
        held, text(98, 66, "end", "log"), text(200, 66, "start", "acknowledgement"), text(240, 14, "start", "output leaves"));
    const caption = el("p", "", "An output leaves when the backup has acknowledged the log before it.");
    return { element: el("div", "rule", drawing, caption), held };
  }

  /** Whom to draw on the left and on the right. */
  function place(places, replicas) {
    const hosts = (wanted) => replicas.filter((it) => (it.role === "lost") === wanted).map((it) => it.host);
    const names = hosts(false).slice(0, 2); // the headline names a second backup
    const next = places.length < 2 ? [...new Set([...places, ...names, ...hosts(true)])] : places.slice();
    for (const name of names.filter((it) => !next.includes(it))) {
      next[next.findIndex((it) => !names.includes(it))] = name;
    }
    return next.slice(0, 2);
  }

  function drawHost(view, { host, role, text, instructions, outputsHeld }, linked) {
    view.element.className = "host " + role;
    view.name.textContent = host;
    view.role.textContent = text ?? ROLES[role].text;
    view.count.textContent = known(instructions) ? number(instructions) + " instructions" : "";
    view.out.className = "out " + role + (linked ? " linked" : "");
    view.out.replaceChildren(
      el("i", ""),
      role !== "live" ? (role === "backup" ? "keeps its outputs back" : "")
        : !linked ? "outputs leave at once"
        : known(outputsHeld) ? `${number(outputsHeld)} outputs held` : "outputs held");
  }

  /** Sends dots along a lane for the next second, and returns how many entries each stands for. */
  function dots(lane, rate, delay) {
    if (!rate || still.matches) {
      lane.replaceChildren();
      return 0;
    }
    const each = [1, 10, 100, 1e3, 1e4, 1e5, 1e6].find((it) => rate / it <= MOST_DOTS) ?? 1e7;
    const count = Math.round(rate / each);
    for (let i = 0; i < count; i++) {
      const dot = el("i", "dot");
      lane.append(dot);
      dot.animate([{ left: "0", opacity: 1 }, { left: "calc(100% - 1.2rem)", opacity: 1 }],
        { duration: TRAVEL, delay: delay + (i * PERIOD) / count }).onfinish = () => dot.remove();
    }
    return each;
  }

  // --- Charts ---

  const css = (name) => getComputedStyle(document.body).getPropertyValue(name);

  function chart({ key, title, scale = 1, color }) {
    const value = el("b", "");
    const element = el("div", "chart", el("h2", "", title, value));
    let failures = [];
    let plot;

    /** Draws the samples with their seconds since a moment. */
    function update({ samples, takeover, events = [] }, since) {
      element.hidden = samples.filter((it) => known(it[key])).length < 2; // no line yet
      if (element.hidden) {
        return;
      }
      failures = [takeover?.died, ...events.filter((it) => it.kind === "failed").map((it) => it.time)]
        .filter(known).map((time) => (time - since) / 1e3);
      const data = [
        samples.map((it) => (it.time - since) / 1e3),
        samples.map((it) => (known(it[key]) ? it[key] * scale : null)),
      ];
      value.textContent = finished || !known(data[1].at(-1)) ? "" : short(data[1].at(-1));
      plot ??= create(data);
      plot.setSize({ width: element.clientWidth, height: 130 });
      plot.setData(data);
    }

    function create(data) {
      const axis = { stroke: () => css("--quiet"), grid: { stroke: () => css("--line"), width: 1 }, font: "13px system-ui" };
      const time = (seconds) => (finished ? number(seconds) + " s" : clock(seconds * 1e3));
      const widthFor = (plot, labels) => Math.max(66, 20 + 8.5 * Math.max(0, ...(labels ?? []).map((it) => it.length)));
      return new uPlot(
        {
          width: 300,
          height: 130,
          legend: { show: false },
          cursor: { show: false },
          scales: { x: { time: false }, y: { range: (plot, low, high) => [0, Math.max(high * 1.1, 1)] } },
          axes: [
            { ...axis, size: 28, space: finished ? 50 : 90, values: (plot, splits) => splits.map(time) },
            { ...axis, size: widthFor, space: 35, values: (plot, splits) => splits.map((it) => number(it, it % 1 ? 1 : 0)) },
          ],
          series: [{}, { stroke: () => css(color), fill: () => css(color) + "22", width: 2, points: { show: false } }],
          hooks: { draw: [markFailures] },
        },
        data,
        element);
    }

    function markFailures({ ctx, bbox, scales, valToPos }) {
      ctx.save();
      ctx.strokeStyle = css("--bad");
      ctx.lineWidth = 2 * devicePixelRatio;
      ctx.setLineDash([6 * devicePixelRatio, 4 * devicePixelRatio]);
      ctx.beginPath();
      for (const at of failures.filter((it) => it >= scales.x.min && it <= scales.x.max)) {
        const x = valToPos(at, "x", true);
        ctx.moveTo(x, bbox.top);
        ctx.lineTo(x, bbox.top + bbox.height);
      }
      ctx.stroke();
      ctx.restore();
    }

    return { element, update };
  }

  // --- A takeover, on one axis of milliseconds ---

  function takeover(machine, figure) {
    const { died, steps, answers = [] } = machine.takeover;
    const last = 1.03 * Math.max(...steps.map((it) => it.at), 1);
    const first = Math.min(0, ...steps.map((it) => it.at)) - last / 6;
    const share = (at) => (100 * (at - first)) / (last - first);
    const rows = steps.map((step, i) => {
      const bar = el("i", "");
      const from = share(i ? steps[i - 1].at : Math.min(0, step.at));
      bar.style.left = from + "%";
      bar.style.width = share(step.at) - from + "%";
      return el("li", "", el("b", "", number(step.at, 1)), el("span", "", step.text), el("span", "track", bar));
    });
    const play = el("button", "", "▶ Slow motion");
    play.hidden = !known(machine.takeover.liveAt);
    play.onclick = () => slowMotion(machine, figure, rows, first, last);
    const shown = answers.filter((it) => it >= first && it <= last);
    const pause =
      el("li", "", el("b", ""), el("span", "", "answers that clients received"), el("span", "track", ticks(shown.map(share))));
    pause.hidden = !shown.length;
    return [el("h2", "", `What happened at ${clock(died)}, in milliseconds after the failure`, play), el("ol", "", pause, ...rows)];
  }

  /** A line for each answer: the gap is the pause. */
  function ticks(shares) {
    return svg("svg", { viewBox: "0 0 100 1", preserveAspectRatio: "none" },
      svg("path", { d: shares.map((x) => `M${x.toFixed(2)} 0v1`).join(""), stroke: "currentColor", "vector-effect": "non-scaling-stroke" }));
  }

  /** Shows the takeover in the figure of the pair, within some seconds. */
  function slowMotion(machine, figure, rows, first, last) {
    const speed = (last - first) / SLOW_MOTION;
    const begin = performance.now();
    let drawn = "";
    figure.playing = true;
    figure.element.classList.add("playing");
    const timer = setInterval(() => {
      const elapsed = performance.now() - begin;
      const at = first + elapsed * speed;
      const step = machine.takeover.steps.findLastIndex((it) => it.at <= at);
      rows.forEach((row, i) => row.classList.toggle("now", i === step));
      figure.moment.textContent = at < 0 ? "" : `${number(Math.min(at, last))} ms`;
      const frame = `${step} ${Math.floor(elapsed / PERIOD)}`;
      if (frame !== drawn) {
        drawn = frame;
        figure.update(during(machine, at, machine.takeover.steps[step]?.text), speed);
      }
      if (elapsed > SLOW_MOTION + 2 * PERIOD) {
        clearInterval(timer);
        rows.forEach((row) => row.classList.remove("now"));
        figure.playing = false;
        figure.moment.textContent = "";
        figure.element.classList.remove("playing");
        figure.update(machine);
      }
    }, 50);
  }

  /** The machine as it was some milliseconds after the failure. */
  function during({ samples, takeover: { from, to, died, liveAt } }, at, text) {
    const before = samples.filter((it) => it.time <= died).slice(-1);
    const replicas =
      at < 0 ? [{ host: from, role: "live" }, { host: to, role: "backup" }]
        : at < liveAt ? [{ host: from, role: "lost" }, { host: to, role: "claiming", text: text?.startsWith(to + " ") ? text.slice(to.length + 1) : text }]
        : [{ host: from, role: "lost" }, { host: to, role: "live" }];
    return { replicas, samples: before };
  }

  // --- What else is known ---

  function events({ events: list }) {
    return [el("h2", "", "Events"),
      el("ol", "", ...list.slice(-8).reverse().map((it) => el("li", "", el("b", "", clock(it.time)), " ", it.text)))];
  }

  function proof({ proof: { checks } }) {
    const items = checks.map((it) =>
      el("li", it.passed ? "" : "failed", el("b", "", it.passed ? "✓" : "✕ FAILED"), " ", it.claim, " ", el("span", "quiet", it.evidence)));
    return [el("h2", "", "Checked from outside the machine"), el("ul", "", ...items)];
  }

  function log({ log: shares }) {
    const most = Math.max(...shares.map((it) => it.entries));
    const rows = shares.map((it) => {
      const bar = el("i", "");
      bar.style.width = (100 * it.entries) / most + "%";
      return el("li", "", el("b", "", number(it.entries)), el("span", "", `${it.type}, ${number(it.bytes)} bytes`), el("span", "track", bar));
    });
    return [el("h2", "", "What the log consists of"), el("ol", "", ...rows)];
  }

  // --- Machines ---

  const PARTS = { takeover, log, proof, events };
  const STYLES = { takeover: "steps", log: "steps", proof: "checks", events: "" };

  function whereItRuns({ replicas = [], architecture }) {
    const on = (role) => replicas.filter((it) => it.role === role).map((it) => it.host).join(" and ");
    return [on("live") && `on ${on("live")}`, on("backup") && `backup on ${on("backup")}`, architecture].filter(Boolean).join(", ");
  }

  function machineView(name) {
    const sentence = el("h1", "sentence");
    const figure = pair();
    const charts = CHARTS.map(chart);
    const chartBox = el("div", "charts card", ...charts.map((it) => it.element));
    const parts = Object.keys(PARTS).map((key) => [key, el("div", "card " + STYLES[key])]);
    const summary = el("summary", "", sentence);
    const element =
      el("details", "machine", summary, figure.element, parts[0][1], chartBox, ...parts.slice(1).map((it) => it[1]));
    const drawn = {};
    let last;
    summary.onclick = () => requestAnimationFrame(() => update(last)); // charts need a width

    function update(machine) {
      last = machine;
      const good = machine.stopped ? null : machine.proof?.proved ?? machine.protected;
      headline(known(good) ? (good ? "good" : "bad") : "neutral", machine.sentence, finished ? "" : whereItRuns(machine));
      if (!element.open) {
        return;
      }
      figure.element.hidden = !machine.replicas?.length;
      if (!figure.element.hidden && !figure.playing) {
        figure.update(machine);
      }
      chartBox.hidden = !(machine.samples?.length > 1);
      if (!chartBox.hidden) {
        const since = finished ? machine.takeover?.died ?? machine.samples[0].time : 0;
        charts.forEach((it) => it.update(machine, since));
      }
      for (const [key, part] of parts) {
        const json = JSON.stringify(machine[key] ?? []);
        part.hidden = json === "[]";
        if (!part.hidden && drawn[key] !== json) { // else people could not select its text
          drawn[key] = json;
          part.replaceChildren(...PARTS[key](machine, figure));
        }
      }
    }

    function headline(kind, text, places = "") {
      element.className = "machine " + kind;
      if (sentence.textContent !== text + places) {
        sentence.replaceChildren(icon(kind), text, el("span", "places", places));
      }
    }

    function missing(since) {
      headline("bad", `No host reports ${name} since ${clock(since)}.`);
      figure.element.hidden = true;
    }

    return { element, update, missing, seen: 0 };
  }

  function showOverview(overview) {
    const header = document.getElementById("overview");
    header.hidden = !overview;
    const hosts = (overview?.hosts ?? []).map(({ name, state, primaries, backups, problems }) =>
      el("li", problems || !["READY", "WITNESS", "DRAINING"].includes(state) ? "bad" : "",
        el("b", "", name), " ", state, el("p", "quiet", `runs ${primaries}, backs up ${backups}`), el("p", "", problems)));
    const list = el("ul", "", ...(overview?.warning ? [el("li", "bad", overview.warning)] : hosts));
    if (header.textContent !== list.textContent) {
      header.replaceChildren(list);
    }
  }

  function show(data) {
    document.title = data.title;
    showOverview(data.overview);
    document.getElementById("footer").textContent = finished
      ? `${finished.title}, ${new Date(finished.time).toLocaleString()}`
      : data.machines.length || data.overview?.warning ? "" : "No machine is running on your hosts. To start one: ./vmft up kv";
    for (const machine of data.machines) {
      if (!views.has(machine.name)) {
        views.set(machine.name, machineView(machine.name));
        views.get(machine.name).element.open = finished || data.machines.length === 1;
        const next = data.machines.slice(data.machines.indexOf(machine) + 1).find((it) => views.has(it.name));
        document.getElementById("machines").insertBefore(views.get(machine.name).element, views.get(next?.name)?.element ?? null);
      }
      const view = views.get(machine.name);
      view.update({
        ...machine,
        stopped: data.overview?.stopped.includes(machine.name),
        architecture: data.overview?.architectures?.[machine.name],
      });
      view.seen = data.time;
    }
    for (const [name, view] of views) {
      if (view.seen !== data.time && data.overview?.hosts.length) { // it was removed
        view.element.remove();
        views.delete(name);
      } else if (view.seen !== data.time) {
        view.missing(view.seen);
      }
    }
  }

  // --- Live ---

  let lastAnswer = performance.now();
  let lastTime = Date.now();

  async function poll() {
    try {
      const response = await fetch("data", { cache: "no-store", signal: AbortSignal.timeout(SILENT_AFTER) });
      if (response.ok) {
        show(await response.json());
        lastAnswer = performance.now();
        lastTime = Date.now();
      }
    } catch (e) {
      // watchSilence says so
    }
    setTimeout(poll, PERIOD);
  }

  function watchSilence() {
    const silence = performance.now() - lastAnswer;
    const banner = document.getElementById("silence");
    const silent = silence > SILENT_AFTER;
    document.body.classList.toggle("silent", silent);
    banner.hidden = !silent;
    if (silent) {
      document.title = "✕ no data";
      banner.textContent =
        `✕ ${location.host} has sent no data for ${number(silence / 1000)} s. What you see below is from ${clock(lastTime)}.`;
    }
  }

  if (finished) {
    show(finished);
    addEventListener("resize", () => show(finished));
  } else {
    poll();
    setInterval(watchSilence, 250);
  }
})();
