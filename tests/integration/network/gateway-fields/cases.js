// All cases: each row of each kind's table, once for each of its kinds of backend.
/* global module */
const { grpcRows, httpRows, streamRows } = require('./route-cases');
const { classRows, gatewayRows, grantRows, policyRows } = require('./gateway-cases');

// Service: plain HTTP/1.1. HTTPS: with a BackendTLSPolicy. h2c: with that appProtocol.
const tables = {
  GatewayClass: { rows: classRows, backends: ['Service'] },
  Gateway: { rows: gatewayRows, backends: ['HTTPS'] },
  TCPRoute: { rows: streamRows('TCPRoute'), backends: ['Service', 'ExternalName'] },
  UDPRoute: { rows: streamRows('UDPRoute'), backends: ['Service', 'ExternalName'] },
  TLSRoute: { rows: streamRows('TLSRoute'), backends: ['Service', 'ExternalName', 'HTTPS'] },
  ReferenceGrant: { rows: grantRows, backends: ['Service', 'ExternalName', 'HTTPS'] },
  BackendTLSPolicy: { rows: policyRows, backends: ['HTTPS'] },
  GRPCRoute: { rows: grpcRows, backends: ['Service', 'ExternalName', 'HTTPS'] },
  HTTPRoute: { rows: httpRows, backends: ['Service', 'ExternalName', 'HTTPS', 'h2c'] },
};

const cases = Object.entries(tables)
  .flatMap(([kind, table]) => table.rows.flatMap((row) => (row.backends || table.backends).map((backend) => ({
    ...row, kind, backend, name: `${kind} ${row.field}${row.label ? ` (${row.label})` : ''}, ${backend}`,
  }))))
  .map((c, index) => ({ ...c, id: `case-${index}`, ns: c.backend.toLowerCase() }));

module.exports = { cases, tables };
