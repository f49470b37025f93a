// Starts Swagger UI. This is a separate file because the content security policy forbids inline scripts.

/** Selects the reference resolver of OpenAPI 3.0, which suffices here. That of 3.1 takes seconds per operation. */
const fastResolver = ({ fn: { resolveSubtree } }) => ({
  fn: { resolveSubtree: (spec, ...rest) => resolveSubtree({ ...spec, openapi: "3.0.3" }, ...rest) },
});

SwaggerUIBundle({
  url: "/openapi.json",
  dom_id: "#docs",
  plugins: [fastResolver],
  // The home page of `gradmill serve` saves its token.
  requestInterceptor: (request) => {
    if (sessionStorage.token) request.headers.Authorization ??= `Bearer ${sessionStorage.token}`;
    return request;
  },
  deepLinking: true,
  defaultModelsExpandDepth: 0,
  showExtensions: true, // x-role names the role that an operation requires.
  validatorUrl: null,
});
