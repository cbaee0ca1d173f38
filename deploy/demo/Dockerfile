ARG BASE=node:26-slim
FROM ${BASE}
WORKDIR /app
COPY package.json package-lock.json tsconfig.json ./
COPY src src
RUN npm ci --ignore-scripts --no-fund --no-audit && npm run build && npm prune --ignore-scripts --omit=dev --no-fund --no-audit
USER 1000:1000
CMD ["node", "dist/main.js"]
