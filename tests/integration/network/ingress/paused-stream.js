// paused-stream.js HOST PATH SECONDS: requests the path by HTTP/2, pauses, and prints the response. Unlike curl's, this client's
// flow control window is only 64 KB, so a test knows how much nginx cannot send during the pause.
const [host, path, seconds] = process.argv.slice(2);
const session = require('http2').connect('https://127.0.0.1:8443', { servername: host, rejectUnauthorized: false });

const stream = session.request({ ':authority': host, ':path': path }).on('close', () => session.close());
setTimeout(() => stream.pipe(process.stdout), 1000 * seconds);
