export default {
  screens: {},
  fill: async () => undefined,
  prepare: async () => undefined,
  requests: () => ({}),
  testedElsewhere: [],
};
