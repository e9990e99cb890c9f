/**
 * The part of Kubernetes' API that lists the endpoints of pods. Prints each request.
 *
 *     deno run --allow-net kubernetes_api.ts PORT ADDRESS…
 *
 * @module
 */

/** The answer for pods at these addresses, as a real API server writes it. */
export function endpointsOf(addresses: readonly string[]): object {
  const subset = {
    addresses: addresses.map((ip, index) => ({
      ip,
      hostname: `shop-${index}`,
      nodeName: "worker",
      targetRef: { kind: "Pod", namespace: "default", name: `shop-${index}` },
    })),
    ports: [{ name: "epmd", port: 4369, protocol: "TCP" }],
  };
  const metadata = { name: "shop", namespace: "default" };
  return {
    kind: "EndpointsList",
    apiVersion: "v1",
    metadata: { resourceVersion: "1" },
    items: [{ metadata, subsets: [subset] }, { metadata }],
  };
}

/** The same as EndpointSlices: one for each family, and one without pods. */
export function slicesOf(
  addresses: readonly string[],
  unready: readonly string[] = [],
): object {
  const items = ["IPv4", "IPv6"].map((addressType) => ({
    addressType,
    endpoints: [...addresses, ...unready].filter((ip) =>
      ip.includes(":") === (addressType === "IPv6")
    ).map((ip, index) => ({
      addresses: [ip],
      conditions: { ready: !unready.includes(ip) },
      hostname: `shop-${index}`,
    })),
  }));
  return {
    kind: "EndpointSliceList",
    apiVersion: "discovery.k8s.io/v1",
    items: [...items, { addressType: "IPv4", endpoints: null }],
  };
}

if (import.meta.main) {
  const [port, ...addresses] = Deno.args;
  const onListen = () => console.log("ready");
  Deno.serve(
    { hostname: "::", port: Number(port), onListen },
    ({ url, headers }) => {
      const { pathname, search } = new URL(url);
      console.log(`${pathname}${search} ${headers.get("accept")}`);
      const listOf = pathname.endsWith("slices") ? slicesOf : endpointsOf;
      return Response.json(listOf(addresses));
    },
  );
}
