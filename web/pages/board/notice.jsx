import { createPortal } from 'react-dom';
import { notices } from '../common/notices.js';

/** @param {import('react').ComponentProps<'p'>} properties */
export const Notice = (properties) => createPortal(<p className="notice" {...properties} />, notices);
