// client.js udp|tcp|tls|grpc ADDRESS PORT [HOST [PATH]]: prints the greeting of server.js, and whether the data came back.
const [protocol, host, port, servername, path] = process.argv.slice(2);
const finish = (text) => {
  console.log(String(text));
  process.exit(0);
};
setTimeout(finish, protocol === 'udp' ? 2000 : 30000, 'timeout');

// The server speaks first, and the echo must arrive while this side is still open.
function expectEcho(stream) {
  const sent = require('crypto').randomBytes(3000000);
  const chunks = [];
  let length = 0;
  stream.on('error', (error) => finish(`closed: ${error.code}`));
  stream.on('end', () => finish('closed'));
  stream.once('data', (greeting) => {
    stream.write(sent);
    stream.on('data', (chunk) => {
      chunks.push(chunk);
      length += chunk.length;
      if (length >= sent.length) finish(`${String(greeting).trim()} echo=${Buffer.concat(chunks).equals(sent)}`);
    });
  });
}

if (protocol === 'udp') {
  require('dgram').createSocket(host.includes(':') ? 'udp6' : 'udp4').on('message', finish).send('ping', Number(port), host);
} else if (protocol === 'grpc') {
  const session = require('http2').connect(`http://${host.includes(':') ? `[${host}]` : host}:${port}`);
  const call = session.request({ ':method': 'POST', ':authority': servername, ':path': path, 'content-type': 'application/grpc' });
  call.on('response', (headers) => headers[':status'] === 200 || finish(`status ${headers[':status']}`));
  expectEcho(call);
} else {
  expectEcho(require(protocol === 'tls' ? 'tls' : 'net').connect({ host, port, servername }));
}
