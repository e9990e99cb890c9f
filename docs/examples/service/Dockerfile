FROM denoland/deno:2.9.11
COPY rookery /opt/rookery
COPY --chown=deno app /opt/app
WORKDIR /opt/app
RUN install -d -o deno /var/lib/rookery
# The user deno, by number, so that Kubernetes can tell that it isn't root
USER 1993
RUN deno install --entrypoint main.ts
# tini is the image's init process, which passes signals on to Deno
ENTRYPOINT ["/tini", "--", "deno", "run", "--cached-only", "--frozen", "--allow-net", "--allow-env", "--allow-read=/opt/app,/opt/rookery,/etc/rookery,/var/lib/rookery", "--allow-write=/var/lib/rookery", "main.ts"]
