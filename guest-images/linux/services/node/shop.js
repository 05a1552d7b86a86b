// Each request stores an order in memory, and renders the customer's last orders.
const { randomUUID } = require("node:crypto");
const customers = Array.from({ length: 10 }, () => []);
let count = 0;

require("node:http")
  .createServer((request, response) => {
    const orders = customers[count % customers.length];
    orders.unshift(JSON.stringify({ id: randomUUID(), item: `nuts & bolts ${count}`, cents: count++ % 10000 }));
    orders.length = Math.min(orders.length, 20);
    const rows = orders
      .map((text) => JSON.parse(text))
      .map(({ id, item, cents }) => `<tr><td>${id}<td>${item.replaceAll("&", "&amp;")}<td>${(cents / 100).toFixed(2)}`);
    response.end(`<table>${rows.join("\n")}</table>`);
  })
  .listen(Number(process.argv[2] ?? 80), process.argv[3]);
