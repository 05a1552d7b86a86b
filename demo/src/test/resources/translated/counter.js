// Passes requests on to the shop, and numbers the answers. A restart would lose the number.
const http = require("http");

let answers = 0;
http.createServer((request, response) => {
  const { method, headers } = request;
  const forward = http.request(`http://shop:8000${request.url}`, { method, headers }, (answer) => {
    response.writeHead(answer.statusCode, { ...answer.headers, number: ++answers });
    answer.pipe(response);
  });
  request.pipe(forward.on("error", () => response.writeHead(503).end()));
}).listen(80);
