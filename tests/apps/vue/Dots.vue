<script setup>
import { onMounted, onUnmounted, ref } from 'vue';
import { open } from 'inkmesh-client';

const { name } = defineProps({ name: String });
const [drawing, shapes, saving] = [ref(), ref(), ref()];
let opening;
onMounted(async () => {
  opening = open(`drawing_${name}`, { discover: import.meta.env.VITE_INKMESH });
  const opened = (drawing.value = await opening);
  const show = () => ([shapes.value, saving.value] = [opened.shapes, opened.saving]);
  show();
  for (const event of ['shapes', 'saving']) opened.on(event, show);
});
onUnmounted(async () => (await opening).client.close());
const add = (event) => drawing.value.setShape(crypto.randomUUID(), { x: event.offsetX, y: event.offsetY });
</script>

<template>
  <template v-if="drawing">
    <button @click="drawing.undo()">Undo</button>
    <output>{{ saving.error?.message ?? saving.status }}</output>
    <svg width="800" height="600" @click="add">
      <circle v-for="[id, { x, y }] in shapes" :key="id" :cx="x" :cy="y" r="5" />
    </svg>
  </template>
</template>
